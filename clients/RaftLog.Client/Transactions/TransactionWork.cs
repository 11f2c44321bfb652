using RaftLog.Client.Consuming;
using RaftLog.Client.Producing;

namespace RaftLog.Client.Transactions;

/// <summary>What goes into one transaction, and whether all of it has arrived. Its <see cref="TransactionSession"/> ends it. Thread-safe.</summary>
/// <remarks>
/// <list type="number">
/// <item>A call of the program is either refused or waited for by the end. So nothing slips into the next transaction.</item>
/// <item>Whatever fails is noted before anybody hears of it. So a commit that finds no failure has everything.</item>
/// <item>After a failure nothing more is sent.</item>
/// </list>
/// </remarks>
internal sealed class TransactionWork(TransactionCalls calls, ProducerIdentity identity, RecordAccumulator records)
{
    private readonly Lock _gate = new();
    private readonly List<BatchClaims> _claims = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RaftLogException? _failure;
    private volatile TransactionOutcome _outcome;
    private volatile bool _hasSent;

    internal string Id => calls.Id;

    internal ProducerIdentity Identity => identity;

    internal RecordAccumulator Records => records;

    internal TransactionOutcome Outcome => _outcome;

    /// <summary>True when it was ended without a wish to commit.</summary>
    internal bool IsAbandoned { get; private set; }

    /// <summary>Why it cannot be committed; null while it can.</summary>
    internal RaftLogException? Failure => Volatile.Read(ref _failure);

    /// <summary>False while the cluster certainly knows nothing of it.</summary>
    internal bool HasSent => _hasSent;

    /// <summary>Records that the program has handed in and that are in no batch yet.</summary>
    internal Tally Admissions { get; } = new();

    /// <summary>Requests that are not answered.</summary>
    internal Tally Requests { get; } = new();

    /// <summary>The partitions that the coordinator was told of. The sender's own.</summary>
    internal HashSet<TopicPartition> Joined { get; } = [];

    /// <summary>Completes when <see cref="Outcome"/> changes no more and the cluster has been told what it can be; never fails.</summary>
    internal Task Ended => _ended.Task;

    /// <summary>Notes why it cannot be committed. The first reason counts.</summary>
    internal void Fail(Exception reason)
    {
        var failure = reason as RaftLogException
            ?? new RaftLogException($"A transaction of {Id}", new Problem(ErrorCode.TransactionAbortable, null, reason.Message, reason), TimeSpan.Zero);
        Interlocked.CompareExchange(ref _failure, failure, null);
    }

    /// <exception cref="InvalidOperationException">It has ended.</exception>
    /// <exception cref="RaftLogException">It has failed.</exception>
    internal void ThrowUnlessOpen()
    {
        if (_outcome != TransactionOutcome.Open) throw new InvalidOperationException("This transaction has ended. Begin another one.");
        if (Failure is { } failure) throw failure.ForAnother();
    }

    /// <inheritdoc cref="RecordAccumulator.AddAsync"/>
    internal async ValueTask<Delivery> AddAsync(string topic, SerializedRecord record, RecordOptions options, PendingSend? send, CancellationToken ct)
    {
        Enter(Admissions);
        try
        {
            return await records.AddAsync(topic, record, options, send, ct).ConfigureAwait(false);
        }
        catch (ObjectDisposedException) when (Failure is { } failure)
        {
            // It was aborted while the record waited for its topic, or for memory.
            throw failure.ForAnother();
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
        finally
        {
            Admissions.Remove();
        }
    }

    /// <summary>The sender begins a request, and removes it from <see cref="Requests"/> when it is over.</summary>
    internal void BeginRequest()
    {
        _hasSent = true;
        Requests.Add();
    }

    /// <summary>Tells the coordinator of partitions before they are written to. Does not throw: it has worked unless there is a <see cref="Failure"/>.</summary>
    internal async Task JoinAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        BeginRequest();
        await RequestAsync(() => calls.AddPartitionsAsync(this, partitions)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Adds the offset behind a batch, and has its consumer hear of the outcome.</summary>
    internal async Task SendOffsetsAsync(BatchOrigin batch, CancellationToken ct)
    {
        Enter(Requests);
        await RequestAsync(async () =>
        {
            if (!batch.Flow.Offsets.IsTransactional)
                throw new InvalidOperationException("This consumer would count a batch as done even if its transaction fails. Set its AckMode to Transactional.");
            lock (_gate)
            {
                batch.Claims.Claim(this, batch);
                _claims.Add(batch.Claims);
            }

            await batch.Flow.CommitStartsAsync(ct).ConfigureAwait(false);
            await CommitOffsetsAsync(batch.Flow.Offsets, [(batch.Claims.Partition, batch.End)], ct).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }

    /// <summary>Adds offsets for a caller who keeps track of them itself.</summary>
    internal async Task SendOffsetsAsync(GroupOffsets group, IReadOnlyList<(OwnedPartition Partition, long Offset)> offsets, CancellationToken ct)
    {
        Enter(Requests);
        await RequestAsync(() => CommitOffsetsAsync(group, offsets, ct)).ConfigureAwait(false);
    }

    /// <summary>Takes no more calls; false when somebody else was first.</summary>
    internal bool TryClose(bool commits)
    {
        lock (_gate)
        {
            if (_outcome != TransactionOutcome.Open) return false;
            IsAbandoned = !commits;
            _outcome = commits ? TransactionOutcome.Unknown : TransactionOutcome.Aborted;
            return true;
        }
    }

    /// <summary>Says for good what has become of it, and tells the consumers.</summary>
    internal void Decide(TransactionOutcome outcome)
    {
        lock (_gate)
        {
            foreach (var claims in _claims) claims.Release(this, outcome);
            _claims.Clear();
            _outcome = outcome;
        }
    }

    /// <summary>Completes <see cref="Ended"/>.</summary>
    internal void Finish() => _ended.SetResult();

    private void Enter(Tally tally)
    {
        lock (_gate)
        {
            ThrowUnlessOpen();
            tally.Add();
        }
    }

    private Task CommitOffsetsAsync(GroupOffsets group, IReadOnlyList<(OwnedPartition Partition, long Offset)> offsets, CancellationToken ct)
    {
        // The commit usually follows, so the records travel meanwhile.
        _ = records.SettleAsync(CancellationToken.None);
        _hasSent = true;
        return calls.CommitOffsetsAsync(this, group, offsets, ct);
    }

    /// <summary>Runs what the caller has added to <see cref="Requests"/>.</summary>
    private async Task RequestAsync(Func<Task> request)
    {
        try
        {
            await request().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
        finally
        {
            Requests.Remove();
        }
    }
}
