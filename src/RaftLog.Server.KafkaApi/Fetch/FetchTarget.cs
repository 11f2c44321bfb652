using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Storage.Log;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// One partition of a fetch: its parameters and the result so far. Lives as long as its session, if any. Not
/// thread-safe: one operation owns it at a time.
/// </summary>
internal sealed class FetchTarget(FetchQuery query)
{
    private const long NeverSent = long.MinValue;

    private long _sentHighWatermark = NeverSent;
    private long _sentLogStartOffset = NeverSent;
    private int? _versionAtEnd;

    // Kept beside the partition, so that checking the version of many partitions costs one cache miss each.
    private PublishedPartition? _published;

    internal FetchQuery Query { get; set; } = query;

    /// <summary>The index in <see cref="FetchPlan.Requested"/>.</summary>
    internal int RequestPosition { get; set; }

    /// <summary>The target that followed this one in an earlier full fetch of the session.</summary>
    internal FetchTarget? Successor { get; set; }

    /// <summary>The topic's name when it is known, for metrics.</summary>
    internal string? KnownName { get; private set; }

    /// <summary>The partition's Raft group; null if unknown.</summary>
    internal RaftGroupId? Group { get; private set; }

    /// <summary>The local replica. If null, <see cref="Error"/> gives the reason.</summary>
    internal Partition? Partition { get; private set; }

    internal ErrorCode Error { get; private set; }

    /// <summary>The partition's status at the time of the read. Valid only if <see cref="Partition"/> is set.</summary>
    internal PartitionStatus Status { get; private set; }

    /// <summary>The batches found; null when there are none.</summary>
    internal BatchLease? Batches { get; private set; }

    /// <summary>
    /// The point where the client's log diverges from this replica's. Null if it does not diverge or the client sent no
    /// epoch.
    /// </summary>
    internal EpochEnd? Diverging { get; private set; }

    /// <summary>The follower to which the response redirects the client; null to serve the client here.</summary>
    internal NodeId? PreferredReadReplica { get; set; }

    /// <summary>True if the local replica may serve this fetch although it is a follower.</summary>
    internal bool AllowsFollower { get; set; }

    /// <summary>The row of the last response if the partition was caught up; null once it is read again.</summary>
    internal FetchResponse.PartitionData? EmptyRow { get; set; }

    /// <summary>
    /// True if the partition has readable records that the broker cannot send yet, for example because of a quota,
    /// exhausted memory or a slow store.
    /// </summary>
    internal bool IsWithheld { get; set; }

    internal long Bytes => Batches?.TotalBytes ?? 0;

    /// <summary>Sets the replica to read, or the lookup error, at the start of a fetch.</summary>
    internal void Resolve(string? name, RaftGroupId? group, Partition? partition, ErrorCode error)
    {
        KnownName = name;
        Group = group;
        (Partition, _published) = (partition, partition?.Published);
        (PreferredReadReplica, AllowsFollower) = (null, false);
        Begin(error, default);
    }

    /// <summary>Fails the partition with an authorization error and releases its batches.</summary>
    internal void MarkUnauthorized() => Begin(ErrorCode.TopicAuthorizationFailed, default);

    /// <summary>Resets the result for a new read pass.</summary>
    internal void Begin(ErrorCode error, in PartitionStatus status)
    {
        Release();
        Error = error;
        Status = status;
        Diverging = null;
        IsWithheld = false;
        EmptyRow = null;
        _versionAtEnd = null;
    }

    /// <summary>Records that the fetch offset is the leader's high watermark, as of the given status version.</summary>
    internal void SetAtEnd(int statusVersion) => _versionAtEnd = statusVersion;

    /// <summary>True if another read pass would again find nothing.</summary>
    internal bool IsStillAtEnd => _versionAtEnd is { } version && version == _published?.StatusVersion;

    /// <summary>Like <see cref="IsStillAtEnd"/>, but also true if an equal status has been published since.</summary>
    internal bool ConfirmStillAtEnd()
    {
        if (_versionAtEnd is null || Partition is not { } partition)
            return false;
        var version = partition.Published.StatusVersion;
        if (version != _versionAtEnd && partition.Status != Status)
            return false;
        _versionAtEnd = version;
        return true;
    }

    /// <summary>Stores the read result, which may have no batches.</summary>
    internal void SetResult(in PartitionStatus status, BatchLease? batches)
    {
        Status = status;
        Batches = batches;
    }

    /// <summary>Records that the client's log has diverged.</summary>
    internal void SetDivergingEpoch(EpochEnd end) => Diverging = end;

    internal void Release()
    {
        Batches?.Dispose();
        Batches = null;
    }

    /// <summary>Transfers ownership of the batches to the caller, which must dispose them.</summary>
    internal BatchLease? TakeBatches()
    {
        var batches = Batches;
        Batches = null;
        return batches;
    }

    /// <summary>
    /// False while a new leader's high watermark may be lower than the value that the previous leader reported. Clients
    /// would see the high watermark go backwards and mistake an earlier offset for the log end. They get -1 (unknown)
    /// or no row instead (KP-23). The same applies to a follower whose high watermark is below the fetch offset, and to
    /// withheld records: a client may skip the fetch offset if an empty row has a higher high watermark (KP-35).
    /// </summary>
    internal bool HasOffsets =>
        Error == ErrorCode.None
        && !IsWithheld
        && (Status.CanServe || (Status.CanServeAsFollower && Status.HighWatermark.Value >= Query.FetchOffset));

    /// <summary>True if the client must act on the row: it has records, an error, a divergence or a redirect.</summary>
    internal bool HasContent =>
        Error != ErrorCode.None || Bytes > 0 || Diverging is not null || PreferredReadReplica is not null;

    /// <summary>True when an incremental response must include this partition (KIP-227).</summary>
    internal bool HasChanges =>
        HasContent
        || (
            HasOffsets
            && (Status.HighWatermark.Value != _sentHighWatermark || Status.LogStartOffset.Value != _sentLogStartOffset)
        );

    /// <summary>True if the replica has nothing to return for this query until the partition changes.</summary>
    internal bool IsCaughtUp => HasOffsets && !HasChanges && Query.FetchOffset == Status.HighWatermark.Value;

    /// <summary>Set when a response includes records for this partition; cleared when the session rotates.</summary>
    internal bool WasServed { get; set; }

    /// <summary>
    /// Records the offsets sent to the client. Offsets that were left out, for example after an error, are sent next
    /// time.
    /// </summary>
    internal void MarkSent()
    {
        WasServed = Bytes > 0;
        _sentHighWatermark = HasOffsets ? Status.HighWatermark.Value : NeverSent;
        _sentLogStartOffset = HasOffsets ? Status.LogStartOffset.Value : NeverSent;
    }
}
