using System.Collections.Concurrent;
using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>
/// The followers to which leaders have redirected one consumer or reader (KIP-392). A redirect ends with an error, a
/// leader change, the follower's removal from the ISR, or after the metadata's maximum age. Thread-safe.
/// </summary>
internal sealed class ReadReplicas(RaftLogClientOptions options)
{
    /// <summary>The time for which only leaders are used after a follower was unreachable.</summary>
    internal static readonly TimeSpan Suspension = TimeSpan.FromSeconds(30);

    private const long Never = long.MinValue;

    private readonly ConcurrentDictionary<TopicPartition, Redirect> _redirects = new();
    private long _suspendedAt = Never;

    /// <summary>The rack to send in a fetch. It is empty while leaders must not redirect this client.</summary>
    internal string Rack =>
        Volatile.Read(ref _suspendedAt) is not Never and var since
        && options.TimeProvider.GetElapsedTime(since) < Suspension
            ? ""
            : options.ClientRack ?? "";

    /// <summary>Finds the broker to fetch from: the preferred follower, or else the leader.</summary>
    internal bool TryGetSource(ClusterView view, TopicPartition partition, out BrokerAddress source) =>
        TryGetFollower(view, partition, out source) || view.TryGetLeader(partition, out source);

    internal bool TryGetFollower(ClusterView view, TopicPartition partition, out BrokerAddress follower)
    {
        follower = default;
        if (options.ClientRack is null || !_redirects.TryGetValue(partition, out var redirect))
            return false;
        if (
            view.Find(partition) is { } state
            && state.LeaderEpoch == redirect.LeaderEpoch
            && state.InSyncReplicas.Contains(redirect.Follower)
            && options.TimeProvider.GetElapsedTime(redirect.Since) < options.MetadataAgeMax
            && view.Brokers.TryGetValue(redirect.Follower, out follower)
        )
            return true;
        _redirects.TryRemove(partition, out _);
        return false;
    }

    /// <summary>
    /// Applies a row of a fetch response, and returns the error for the fetcher. NOT_LEADER_OR_FOLLOWER makes the
    /// fetcher refresh the metadata and ask the leader again.
    /// </summary>
    internal ErrorCode Update(
        ClusterView view,
        TopicPartition partition,
        BrokerAddress source,
        FetchResponse.PartitionData row
    )
    {
        // Only the leader can tell a truncation from the lag of a follower.
        if (row.DivergingEpoch.EndOffset >= 0 && _redirects.TryRemove(partition, out _))
            return ErrorCode.NotLeaderOrFollower;
        if (row.ErrorCode != ErrorCode.None)
        {
            _redirects.TryRemove(partition, out _);
            // A lagging follower of Apache Kafka returns OFFSET_OUT_OF_RANGE for offsets that the leader has.
            var isLeader = view.TryGetLeader(partition, out var leader) && leader == source;
            return row.ErrorCode == ErrorCode.OffsetOutOfRange && !isLeader
                ? ErrorCode.NotLeaderOrFollower
                : row.ErrorCode;
        }

        if (row.PreferredReadReplica < 0)
            return ErrorCode.None;
        if (view.Find(partition) is { } state)
            _redirects[partition] = new Redirect(
                row.PreferredReadReplica,
                state.LeaderEpoch,
                options.TimeProvider.GetTimestamp()
            );
        return TryGetFollower(view, partition, out _) ? ErrorCode.None : ErrorCode.NotLeaderOrFollower;
    }

    /// <summary>
    /// Returns to the leaders. A leader does not know that this client cannot reach the follower, and would repeat its
    /// redirect.
    /// </summary>
    internal void Suspend()
    {
        Volatile.Write(ref _suspendedAt, options.TimeProvider.GetTimestamp());
        _redirects.Clear();
    }

    private sealed record Redirect(int Follower, int LeaderEpoch, long Since);
}
