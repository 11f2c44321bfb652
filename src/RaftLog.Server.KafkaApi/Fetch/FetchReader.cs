using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>Makes one read pass over a fetch's partitions, within a shared byte limit.</summary>
/// <param name="bytesMax">The byte limit. The first batch is returned even if it is larger (KP-28).</param>
/// <param name="onlyStable">True for read_committed.</param>
/// <param name="mayBlock">Whether batches may be read from disk on this thread.</param>
internal ref struct FetchReader(int bytesMax, bool onlyStable, bool mayBlock)
{
    /// <summary>
    /// Disk reads are skipped when fewer bytes than this remain, because the result would rarely fit.
    /// </summary>
    private readonly int _remainingMin = Math.Max(1, bytesMax / 16);

    private int _remaining = bytesMax;
    private long _retainedBytes;

    /// <summary>See <see cref="FetchOptions.RetainedBytesMax"/>.</summary>
    internal long RetainedBytesMax { get; init; } = long.MaxValue;

    /// <summary>True to enforce the byte limit even for the first batch, as for a throttled client.</summary>
    internal bool HasHardByteLimit { get; init; }

    internal long Bytes { get; private set; }

    /// <summary>
    /// The bytes that count toward <c>min.bytes</c>. A partition with more data than fits counts as its full limit
    /// (KP-27).
    /// </summary>
    internal long BytesReady { get; private set; }

    /// <summary>True when a partition has an error, a diverging epoch or a preferred read replica.</summary>
    internal bool HasErrorOrDivergence { get; private set; }

    /// <summary>True when batches were skipped because they require a disk read.</summary>
    internal bool NeedsDisk { get; private set; }

    /// <summary>The fetch that reads evicted batches. If null, such batches are skipped like those on disk.</summary>
    internal FetchOperation? Operation { get; init; }

    internal void Read(FetchTarget target)
    {
        if (target.Partition is not { } partition)
        {
            HasErrorOrDivergence = true;
            return;
        }

        if (target.IsStillAtEnd)
            return;
        var version = partition.Published.StatusVersion;
        var status = partition.Status;
        var error = Check(status, target);
        target.Begin(error, status);
        if (error != ErrorCode.None)
        {
            HasErrorOrDivergence = true;
            return;
        }

        if (FindDivergence(partition, target) || target.PreferredReadReplica is not null)
            HasErrorOrDivergence = true;
        else if (status.CanServe && status.HighWatermark.Value == target.Query.FetchOffset)
            target.SetAtEnd(version);
        else
            target.IsWithheld =
                !ReadBatches(partition, target) && target.Query.FetchOffset < ReadableEnd(target.Status).Value;
    }

    private static ErrorCode Check(in PartitionStatus status, FetchTarget target)
    {
        var fencing = Leadership.CheckEpoch(status, target.Query.CurrentLeaderEpoch);
        return fencing != ErrorCode.None || (target.AllowsFollower && status.CanServeAsFollower)
            ? fencing
            : Leadership.CheckLeader(status);
    }

    /// <summary>Detects log divergence from the client's last fetched epoch (KIP-595).</summary>
    private static bool FindDivergence(Partition partition, FetchTarget target)
    {
        var lastFetchedEpoch = target.Query.LastFetchedEpoch;
        if (lastFetchedEpoch < 0)
            return false;
        var end = partition.EndOfEpoch(new Term(lastFetchedEpoch));
        if (end.Term.Value == lastFetchedEpoch && end.EndOffset.Value >= target.Query.FetchOffset)
            return false;
        if (target.Status.IsLeader)
            target.SetDivergingEpoch(end);
        else
            target.Begin(ErrorCode.NotLeaderOrFollower, target.Status);
        return true;
    }

    private readonly Offset ReadableEnd(in PartitionStatus status) =>
        onlyStable ? status.LastStableOffset : status.HighWatermark;

    /// <returns>
    /// True if the result is conclusive: records, an error, a log without a batch at the offset, or no room left behind
    /// the records of other partitions. Any other empty result is temporary.
    /// </returns>
    private bool ReadBatches(Partition partition, FetchTarget target)
    {
        var from = new Offset(target.Query.FetchOffset);
        var limit = Math.Clamp(target.Query.BytesMax, 0, Math.Max(_remaining, 0));
        var atLeastOne = Bytes == 0 && !HasHardByteLimit;
        var isAlmostFull = !atLeastOne && _remaining < _remainingMin;
        var readsDisk = mayBlock && !isAlmostFull;
        var read =
            target.AllowsFollower ? partition.ReadInAnyRole(from, limit, atLeastOne, onlyStable, readsDisk)
            : readsDisk ? partition.ReadFromDisk(from, limit, atLeastOne, onlyStable)
            : partition.Read(from, limit, atLeastOne, onlyStable);
        if (read.Status == ReadStatus.Remote && Operation is not null && !isAlmostFull && (limit > 0 || atLeastOne))
        {
            if (Operation.RemoteReads.TryRead(target, partition, limit, atLeastOne, onlyStable) is not { } arrived)
                return false;
            read = arrived;
        }

        switch (read.Status)
        {
            case ReadStatus.Ok:
                AddRead(target, read, limit);
                return Bytes > 0 || atLeastOne;
            case ReadStatus.NotInMemory or ReadStatus.Remote when isAlmostFull:
                BytesReady += limit;
                return Bytes > 0;
            case ReadStatus.NotInMemory or ReadStatus.Remote:
                // If the response has no room left for records, no disk read is needed.
                NeedsDisk |= limit > 0 || atLeastOne;
                return false;
            case ReadStatus.NotYetServing:
                target.SetResult(read.Partition, null);
                return false;
            default:
                HasErrorOrDivergence = true;
                target.Begin(ErrorOf(read), read.Partition);
                return true;
        }
    }

    private void AddRead(FetchTarget target, in PartitionRead read, int limit)
    {
        target.SetResult(read.Partition, read.Batches);
        var bytes = target.Bytes;
        // Batches is not null when bytes > 0.
        var end = bytes > 0 ? read.Batches!.EndOffset.Value : target.Query.FetchOffset;
        Bytes += bytes;
        BytesReady += end < ReadableEnd(read.Partition).Value ? Math.Max(bytes, limit) : bytes;
        _remaining = (int)Math.Max(_remaining - bytes, 0);
        _retainedBytes += read.Batches?.RetainedBytes ?? 0;
        if (_retainedBytes > RetainedBytesMax)
            (BytesReady, _remaining) = (BytesReady + _remaining, 0);
    }

    private static ErrorCode ErrorOf(in PartitionRead read) =>
        read.Status switch
        {
            // The leader may have the offset, so a follower must not make the consumer reset its position.
            ReadStatus.OffsetOutOfRange when !read.Partition.IsLeader => ErrorCode.NotLeaderOrFollower,
            ReadStatus.OffsetOutOfRange => ErrorCode.OffsetOutOfRange,
            ReadStatus.NotLeader => ErrorCode.NotLeaderOrFollower,
            ReadStatus.StorageError => ErrorCode.KafkaStorageError,
            ReadStatus.Corrupt => ErrorCode.CorruptMessage,
            ReadStatus.Closed => ErrorCode.UnknownTopicOrPartition,
            _ => throw new InvariantBrokenException($"Read status {read.Status} is not a failure."),
        };
}
