using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Cluster.Lag;

/// <summary>
/// Describes the first records at positions in the partitions that this broker leads. A call reads at most
/// <see cref="SearchesMax"/> batches, and never the object store. Timestamps are cached, so a group that does not move
/// costs no further read. Thread-safe.
/// </summary>
internal sealed class LocalUnreadRecords(IPartitionLookup partitions, IBlockingThreads blocking, TimeProvider calendar)
{
    internal const int SearchesMax = 2000;
    private const int CachedMax = 20_000;

    private static readonly TimeSpan SearchTimeMax = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();

    /// <summary>When the newer half is full, it replaces the older half.</summary>
    private (Dictionary<Key, long> Newer, Dictionary<Key, long> Older) _timestamps = ([], []);

    /// <summary>Returns a report for each position, or null. Earlier positions are served first.</summary>
    internal async Task<UnreadRecord?[]> DescribeAsync(IReadOnlyList<(RaftGroupId Group, long Offset)> positions) =>
        await blocking.TryRunAsync(() => Describe(positions)) ?? new UnreadRecord?[positions.Count];

    private UnreadRecord?[] Describe(IReadOnlyList<(RaftGroupId Group, long Offset)> positions)
    {
        var (started, nowMs, searches) = (calendar.GetTimestamp(), calendar.GetUtcNow().ToUnixTimeMilliseconds(), 0);
        return [.. positions.Select(each => DescribeOne(each.Group, new(each.Offset)))];

        UnreadRecord? DescribeOne(RaftGroupId group, Offset offset)
        {
            if (!partitions.TryGet(group, out var partition) || partition.Status is not { CanServe: true } status)
                return null;
            offset = Offset.Max(offset, status.LogStartOffset);
            var key = new Key(group, status.LeaderEpoch, offset);
            var ageMs = nowMs - FindCached(key);
            if (ageMs is null && (++searches > SearchesMax || calendar.GetElapsedTime(started) > SearchTimeMax))
                return null;
            return DescribeIn(partition, key, ageMs, nowMs);
        }
    }

    private UnreadRecord DescribeIn(Partition partition, Key key, long? ageMs, long nowMs)
    {
        var offset = key.Offset;
        if (ageMs is null)
        {
            // A group that an open transaction blocks is as far behind as that transaction's first record.
            var next = NextRecordSearch.Find(partition, offset, nowMs, offset < partition.Status.LastStableOffset);
            if (next is { Offset: null })
                return new(CountRange.Of(0), 0);
            ageMs = (long?)next?.Age?.TotalMilliseconds;

            // Compaction can remove the record.
            if (ageMs is { } found && partition.Settings.Compaction is null && next?.Offset == offset.Value)
                Cache(key, nowMs - found);
        }

        var expiry = partition.Tiering.ExpiryOf(offset);
        var ageMinMs = expiry.NewestTimeMs > 0 ? Math.Max(0, nowMs - expiry.NewestTimeMs) : 0;
        return new(
            ageMs is { } known ? CountRange.Of(Math.Max(0, known)) : new(ageMinMs, null),
            expiry.RetentionUsed(partition.Settings, nowMs)
        );
    }

    private long? FindCached(Key key)
    {
        lock (_gate)
        {
            if (
                !_timestamps.Newer.TryGetValue(key, out var timestampMs)
                && !_timestamps.Older.TryGetValue(key, out timestampMs)
            )
                return null;
            Cache(key, timestampMs);
            return timestampMs;
        }
    }

    private void Cache(Key key, long timestampMs)
    {
        lock (_gate)
        {
            if (_timestamps.Newer.Count >= CachedMax / 2)
                _timestamps = ([], _timestamps.Newer);
            _timestamps.Newer[key] = timestampMs;
        }
    }

    /// <summary>The term is part of the key, because an unclean election reuses offsets.</summary>
    private readonly record struct Key(RaftGroupId Group, Term Term, Offset Offset);
}
