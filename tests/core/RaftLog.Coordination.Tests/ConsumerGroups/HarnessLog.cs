using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>
/// A partition of <c>__consumer_offsets</c> in memory: records and markers, and what compaction would leave of them.
/// </summary>
internal sealed class HarnessLog
{
    private readonly List<Entry> _entries = [];

    internal int Count => _entries.Count;

    internal IReadOnlyList<(byte[] Key, byte[]? Value)> Records =>
        [.. _entries.OfType<Data>().Select(static data => (data.Key, data.Value))];

    internal void Add(byte[] key, byte[]? value, long timestampMs, long? producerId = null) =>
        _entries.Add(new Data(key, value, timestampMs, producerId));

    internal void AddMarker(long producerId, bool commits) => _entries.Add(new Marker(producerId, commits));

    /// <summary>
    /// Replays the log as if it were compacted up to <paramref name="end"/> after the loader had read up to
    /// <paramref name="from"/>. If the loader had read nothing yet, tombstones are removed too.
    /// </summary>
    internal void ReplayInto(GroupMachine machine, int from, int end)
    {
        var removed = RemovedBefore(end, keepsTombstones: from > 0);
        foreach (var entry in _entries.Where((_, at) => at < from || !removed.Contains(at)))
        {
            if (entry is Marker marker)
                machine.ReplayTransactionEnd(marker.ProducerId, marker.Commits);
            if (entry is not Data data)
                continue;
            var record = GroupRecordCodec.Read(data.Key, data.Value);
            Assert.NotNull(record);
            if (data.ProducerId is { } producerId)
                machine.ReplayInTransaction(record, producerId);
            else
                machine.Replay(record, data.TimestampMs);
        }
    }

    private HashSet<int> RemovedBefore(int end, bool keepsTombstones)
    {
        HashSet<int> removed = [];
        Dictionary<string, int> latest = [];
        for (var at = 0; at < end; at++)
        {
            if (_entries[at] is not Data data)
                continue;
            var counts = data.ProducerId is null
                ? true
                : _entries
                    .Skip(at)
                    .OfType<Marker>()
                    .FirstOrDefault(marker => marker.ProducerId == data.ProducerId)
                    ?.Commits;

            // The last stable offset.
            if (counts is null)
                break;
            if (counts == false || (data.Value is null && !keepsTombstones))
                removed.Add(at);
            if (counts == false)
                continue;
            var key = Convert.ToHexString(data.Key);
            if (latest.TryGetValue(key, out var earlier))
                removed.Add(earlier);
            latest[key] = at;
        }

        return removed;
    }

    private abstract record Entry;

    private sealed record Data(byte[] Key, byte[]? Value, long TimestampMs, long? ProducerId) : Entry;

    private sealed record Marker(long ProducerId, bool Commits) : Entry;
}
