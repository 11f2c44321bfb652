using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Transactions;

/// <summary>The transaction coordinators on this broker, over the partitions of <c>__transaction_state</c>. Any thread.</summary>
internal sealed class TransactionCoordinator(CoordinatorServices services, MarkerDelivery markers, TransactionMetrics metrics)
    : Coordinator(services, new CoordinatorKind(TopicNames.TransactionState, "transactions", shard => new HostedTransactions(shard, services, markers, metrics)))
{
    /// <summary>Has a request decided, and completes when that is committed; NOT_COORDINATOR when its id is not coordinated here.</summary>
    internal Task<TransactionAnswer> DecideAsync(TransactionRequest request)
    {
        var call = new Call<TransactionAnswer>((hosted, self, now) => hosted.Decide(self, request, now), TransactionAnswer.Refused);
        Post(request.TransactionalId, call);
        return call.Task;
    }

    /// <summary>The committed state of an id; null without an error when it is unknown.</summary>
    internal Task<(StoredTransaction? Stored, ErrorCode Error)> FindAsync(string transactionalId)
    {
        var call = Reading(machine => machine.Find(transactionalId));
        Post(transactionalId, call);
        return call.Task;
    }

    /// <summary>For each shard that this broker leads, its ids and their committed states.</summary>
    internal Task<(List<(string TransactionalId, StoredTransaction Stored)>? Ids, ErrorCode Error)[]> ListAsync() =>
        AskAllAsync(static () => Reading(static machine => machine.All.ToList()));

    /// <summary>For a scrape, which asks no quorum: it would wake partitions that sleep.</summary>
    internal Task<TransactionSample[]> SampleAsync() =>
        AskAllAsync(static () => new Call<TransactionSample>(static (hosted, self, now) => self.Answer(SampleOf(hosted.Machine, now.UnixMs)), static _ => default));

    private static TransactionSample SampleOf(TransactionMachine machine, long nowMs) =>
        new(machine.Count, machine.Open.Count, machine.Open.Select(open => nowMs - open.StartedMs).Append(0).Max());

    private static Call<(T? Value, ErrorCode Error)> Reading<T>(Func<TransactionMachine, T?> read) where T : class =>
        new((hosted, self, _) => hosted.Tell(self, (read(hosted.Machine), ErrorCode.None)), static error => (null, error));

    private Task<T[]> AskAllAsync<T>(Func<Call<T>> newCall) => Task.WhenAll(Led.Select(shard =>
    {
        var call = newCall();
        shard.Post(call);
        return call.Task;
    }));

    private sealed class Call<T>(Action<HostedTransactions, ShardCall, Moment> serve, Func<ErrorCode, T> failed) : ShardCall
    {
        private readonly TaskCompletionSource<T> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task<T> Task => _completion.Task;

        internal override void Serve(HostedMachine machine, in Moment now) => serve((HostedTransactions)machine, this, now);

        internal override void Answer(object response) => _completion.TrySetResult((T)response);

        internal override void Fail(ErrorCode error) => _completion.TrySetResult(failed(error));
    }
}
