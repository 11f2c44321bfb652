using RaftLog.Coordination.Metadata;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>Commits metadata changes for admin requests. Works only on the controller.</summary>
internal sealed class MetadataWriter(IClusterMetadata cluster, TimeProvider time)
{
    /// <summary>Runs a controller decision and waits for its commit, up to the client's timeout.</summary>
    /// <param name="timeoutMs">The client's timeout.</param>
    /// <param name="committed">
    /// Called with the old metadata, the new metadata and the result, even if the client is no longer waiting.
    /// </param>
    /// <exception cref="TimeoutException">The timeout expired; the decision may still commit.</exception>
    internal Task<TResult> DecideAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        int timeoutMs,
        Action<MetadataImage, MetadataImage, TResult>? committed = null
    ) => CommitAsync(decide, committed).WaitAsync(RequestTimeout.Of(timeoutMs), time);

    /// <summary>
    /// Like <see cref="DecideAsync"/>, but also waits, within the client's timeout, for the topics' new partitions to
    /// elect leaders.
    /// </summary>
    internal async Task<TResult> DecideAndAwaitLeadersAsync<TResult>(
        IEnumerable<string> topics,
        Func<MetadataMachine, Decision<TResult>> decide,
        int timeoutMs,
        Action<MetadataImage, MetadataImage, TResult> committed
    )
    {
        var (before, started) = (cluster.Image, time.GetTimestamp());
        var result = await DecideAsync(decide, timeoutMs, committed);
        await cluster.WaitForLeadersAsync(
            before,
            topics,
            ControllerTimeouts.RemainingLeaderWait(RequestTimeout.Of(timeoutMs), time.GetElapsedTime(started))
        );
        return result;
    }

    private async Task<TResult> CommitAsync<TResult>(
        Func<MetadataMachine, Decision<TResult>> decide,
        Action<MetadataImage, MetadataImage, TResult>? committed
    )
    {
        var before = cluster.Image;
        var result = await cluster.DecideAsync(decide, CancellationToken.None);
        committed?.Invoke(before, cluster.Image, result);
        return result;
    }
}
