using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups.Offsets;

/// <summary>
/// The committed offsets of every group of one coordinator, and those that open transactions will commit. Durable state: changed by the
/// replay of records only.
/// </summary>
/// <remarks>Of the records of a key that were not aborted the last counts, wherever its marker lies. That is the one that compaction keeps.</remarks>
internal sealed class OffsetStore
{
    private readonly Dictionary<string, Dictionary<string, Dictionary<int, StoredOffset>>> _groups = new(StringComparer.Ordinal);
    private readonly PendingOffsets _pending = new();
    private long _replayed;

    /// <summary>How many offsets are stored.</summary>
    internal int Count { get; private set; }

    /// <summary>A committed offset; null when there is none.</summary>
    internal CommittedOffset? Find(string groupId, string topic, int partition) =>
        _groups.TryGetValue(groupId, out var topics) && topics.TryGetValue(topic, out var rows) && rows.TryGetValue(partition, out var stored)
            ? stored.Committed
            : null;

    /// <summary>Whether a transaction that is still open is about to commit this offset.</summary>
    internal bool IsUnstable(string groupId, string topic, int partition) => _pending.Has(new OffsetKey(groupId, topic, partition));

    /// <summary>Whether the group has any offset, committed or about to be.</summary>
    internal bool Has(string groupId) => _groups.ContainsKey(groupId) || _pending.Has(groupId);

    /// <summary>Whether an open transaction is about to commit offsets of the group.</summary>
    internal bool HasUnstable(string groupId) => _pending.Has(groupId);

    /// <summary>Everything a group has committed, by topic (ordinal) and partition.</summary>
    internal IEnumerable<(string Topic, int Partition, StoredOffset Stored)> Of(string groupId)
    {
        if (!_groups.TryGetValue(groupId, out var topics)) yield break;
        foreach (var (topic, rows) in topics.OrderBy(static row => row.Key, StringComparer.Ordinal))
        {
            foreach (var (partition, stored) in rows.OrderBy(static row => row.Key)) yield return (topic, partition, stored);
        }
    }

    /// <summary>What <see cref="Of"/> has, in any order.</summary>
    internal (string Topic, int Partition, CommittedOffset Committed)[] Unsorted(string groupId)
    {
        if (!_groups.TryGetValue(groupId, out var topics)) return [];
        var count = 0;
        foreach (var (_, rows) in topics) count += rows.Count;
        var all = new (string, int, CommittedOffset)[count];
        var next = 0;
        foreach (var (topic, rows) in topics)
        {
            foreach (var (partition, stored) in rows) all[next++] = (topic, partition, stored.Committed);
        }

        return all;
    }

    /// <summary>The groups that have offsets, committed or about to be.</summary>
    internal IEnumerable<string> Groups => _groups.Keys.Union(_pending.Groups, StringComparer.Ordinal);

    /// <summary>What a group has offsets for, committed or about to be.</summary>
    internal IEnumerable<OffsetKey> KeysOf(string groupId) =>
        Of(groupId).Select(row => new OffsetKey(groupId, row.Topic, row.Partition)).Union(_pending.KeysOf(groupId));

    /// <summary>All that a tombstone for the key would end: the committed offset, and those of open transactions.</summary>
    internal IEnumerable<CommittedOffset> AllOf(OffsetKey key)
    {
        if (TryGet(key, out var stored)) yield return stored.Committed;
        foreach (var pending in _pending.Of(key)) yield return pending.Committed;
    }

    /// <summary>Takes in a record.</summary>
    internal void Replay(OffsetRecord record)
    {
        var key = new OffsetKey(record.GroupId, record.Topic, record.Partition);
        if (record.Committed is { } committed)
        {
            Put(key, new StoredOffset(committed, ++_replayed));
            return;
        }

        Remove(record.GroupId, record.Topic, record.Partition);
        _pending.Remove(key);
    }

    /// <summary>Takes in a record of a transactional batch: it counts once the transaction has committed.</summary>
    internal void ReplayInTransaction(OffsetRecord record, long producerId)
    {
        if (record.Committed is not { } committed) return;
        _pending.Put(producerId, new OffsetKey(record.GroupId, record.Topic, record.Partition), new StoredOffset(committed, ++_replayed));
    }

    /// <summary>A transaction has ended: its offsets count, unless something later was committed meanwhile, or are forgotten.</summary>
    internal void ReplayTransactionEnd(long producerId, bool isCommitted)
    {
        foreach (var (key, stored) in _pending.Take(producerId))
        {
            if (isCommitted && (!TryGet(key, out var present) || present.Place < stored.Place)) Put(key, stored);
        }
    }

    private bool TryGet(in OffsetKey key, out StoredOffset stored)
    {
        stored = default;
        return _groups.TryGetValue(key.GroupId, out var topics)
            && topics.TryGetValue(key.Topic, out var rows)
            && rows.TryGetValue(key.Partition, out stored);
    }

    private void Put(in OffsetKey key, in StoredOffset stored)
    {
        if (!_groups.TryGetValue(key.GroupId, out var topics)) _groups.Add(key.GroupId, topics = new(StringComparer.Ordinal));
        if (!topics.TryGetValue(key.Topic, out var rows)) topics.Add(key.Topic, rows = []);
        if (!rows.ContainsKey(key.Partition)) Count++;
        rows[key.Partition] = stored;
    }

    private void Remove(string groupId, string topic, int partition)
    {
        if (!_groups.TryGetValue(groupId, out var topics) || !topics.TryGetValue(topic, out var rows) || !rows.Remove(partition)) return;
        Count--;
        if (rows.Count > 0) return;
        topics.Remove(topic);
        if (topics.Count == 0) _groups.Remove(groupId);
    }
}

/// <summary>A committed offset, and its place among the records replayed.</summary>
internal readonly record struct StoredOffset(CommittedOffset Committed, long Place);
