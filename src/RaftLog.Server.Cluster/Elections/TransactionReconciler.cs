using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Elections;

/// <summary>The responses of the transaction coordinators, and the partitions of those that gave none.</summary>
internal sealed record Reconciliation(IReadOnlyList<ReconciliationResponse> Responses, IReadOnlyList<int> Unavailable)
{
    /// <summary>True if compaction may have removed the commit of records that a log lacks.</summary>
    internal bool MayLackCommits(SurvivingLog log) => Responses.Any(each => each.CompleteSinceMs > log.CompleteMs);
}

/// <summary>
/// Asks all transaction coordinators about open transactions (ADR 0048). A log has only a transaction's producer id,
/// which does not identify its coordinator. Thread-safe.
/// </summary>
internal sealed class TransactionReconciler(
    IClusterMetadata cluster,
    IPeerCalls peers,
    TimeProvider time,
    Func<ReconciliationRequest, Task<ReconciliationResponse[]>> askLocal
)
{
    /// <summary>Long enough for a coordinator that was just elected to load.</summary>
    private static readonly TimeSpan RetryTimeMax = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly ElectionCall<ReconciliationRequest, ReconciliationResponse> _call = new(
        PeerCallKind.ReconcileTransactions,
        cluster.SelfId,
        peers,
        time,
        askLocal
    );

    internal void Register(PeerCallDispatcher dispatcher) => _call.Register(dispatcher);

    internal async Task<Reconciliation> AskAsync(ReconciliationRequest request)
    {
        var (startedAt, responses) = (time.GetTimestamp(), new Dictionary<int, ReconciliationResponse>());
        while (cluster.Image.TryGetTopic(TopicNames.TransactionState, out var topic))
        {
            var missing = topic.Partitions.Where(each => !responses.ContainsKey(each.Index));

            // A standalone broker reports no leader to the metadata.
            var leaders = missing
                .Select(each => each.Leader.IsNone ? cluster.SelfId : each.Leader)
                .Distinct()
                .Where(id => cluster.Image.TryGetBroker(id, out var broker) && !broker.IsFenced);
            var received = await Task.WhenAll(leaders.Select(leader => _call.SendAsync(leader, request)));
            foreach (var response in received.SelectMany(static each => each).Where(each => each.TopicId == topic.Id))
                responses[response.Partition] = response;
            if (responses.Count == topic.Partitions.Length || time.GetElapsedTime(startedAt) >= RetryTimeMax)
                return new(
                    [.. responses.Values],
                    [.. Enumerable.Range(0, topic.Partitions.Length).Except(responses.Keys)]
                );
            await Task.Delay(RetryDelay, time);
        }

        return new([], []);
    }
}
