using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups.Offsets;

/// <summary>
/// The committed offsets of one coordinator's groups, and the pending offsets of open transactions. Durable state,
/// changed only by replaying records.
/// </summary>
/// <remarks>
/// For each key the last non-aborted record wins, regardless of the position of its commit marker. Compaction keeps the
/// same record.
/// </remarks>
internal sealed class OffsetStore
{
    private readonly Dictionary<string, GroupOffsets> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _groupsByTopic = new(StringComparer.Ordinal);
    private readonly PendingOffsets _pending = new();
    private long _replayed;
    private long _electedPlace;

    internal int Count { get; private set; }

    internal CommittedOffset? Find(string groupId, string topic, int partition) =>
        _groups.TryGetValue(groupId, out var topics)
        && topics.TryGetValue(topic, out var rows)
        && rows.TryGetValue(partition, out var stored)
            ? stored.Committed
            : null;

    /// <summary>Notes that the records so far precede the log's unclean election.</summary>
    internal void MarkElected() => _electedPlace = _replayed;

    /// <summary>True if the election may have lost later commits of this offset.</summary>
    internal bool PrecedesElection(in OffsetKey key) => TryGet(key, out var stored) && stored.Place <= _electedPlace;

    /// <summary>Returns the time of a group's latest commit; 0 if it has no offset.</summary>
    internal long CommittedAtMs(string groupId) => _groups.GetValueOrDefault(groupId)?.CommittedAtMs ?? 0;

    /// <summary>True if an open transaction has a pending offset for this partition.</summary>
    internal bool IsUnstable(string groupId, string topic, int partition) =>
        _pending.Has(new OffsetKey(groupId, topic, partition));

    /// <summary>True if the group has any committed or pending offset.</summary>
    internal bool Has(string groupId) => _groups.ContainsKey(groupId) || _pending.Has(groupId);

    internal bool HasUnstable(string groupId) => _pending.Has(groupId);

    /// <summary>A group's committed offsets, sorted by topic (ordinal) and partition.</summary>
    internal IEnumerable<(string Topic, int Partition, StoredOffset Stored)> Of(string groupId)
    {
        if (!_groups.TryGetValue(groupId, out var topics))
            yield break;
        foreach (var (topic, rows) in topics.OrderBy(static row => row.Key, StringComparer.Ordinal))
        {
            foreach (var (partition, stored) in rows.OrderBy(static row => row.Key))
                yield return (topic, partition, stored);
        }
    }

    /// <summary>The same offsets as <see cref="Of"/>, unsorted.</summary>
    internal (string Topic, int Partition, CommittedOffset Committed)[] Unsorted(string groupId)
    {
        if (!_groups.TryGetValue(groupId, out var topics))
            return [];
        var count = 0;
        foreach (var (_, rows) in topics)
            count += rows.Count;
        var all = new (string, int, CommittedOffset)[count];
        var next = 0;
        foreach (var (topic, rows) in topics)
        {
            foreach (var (partition, stored) in rows)
                all[next++] = (topic, partition, stored.Committed);
        }

        return all;
    }

    /// <summary>The groups that have committed or pending offsets.</summary>
    internal IEnumerable<string> Groups => _groups.Keys.Union(_pending.Groups, StringComparer.Ordinal);

    /// <summary>The keys of a group's committed and pending offsets.</summary>
    internal IEnumerable<OffsetKey> KeysOf(string groupId) =>
        Of(groupId).Select(row => new OffsetKey(groupId, row.Topic, row.Partition)).Union(_pending.KeysOf(groupId));

    /// <summary>The keys of the committed and pending offsets in some topics. Other offsets are not visited.</summary>
    internal IEnumerable<OffsetKey> KeysIn(Func<string, bool> isTopicWanted) =>
        (
            from topic in _groupsByTopic
            where isTopicWanted(topic.Key)
            from groupId in topic.Value
            from partition in _groups[groupId][topic.Key].Keys.Order()
            select new OffsetKey(groupId, topic.Key, partition)
        ).Union(_pending.Groups.SelectMany(_pending.KeysOf).Where(key => isTopicWanted(key.Topic)));

    /// <summary>
    /// The offsets that a tombstone for the key would delete: the committed offset and any pending offsets.
    /// </summary>
    internal IEnumerable<CommittedOffset> AllOf(OffsetKey key)
    {
        if (TryGet(key, out var stored))
            yield return stored.Committed;
        foreach (var pending in _pending.Of(key))
            yield return pending.Committed;
    }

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

    /// <summary>Replays a transactional record, which stays pending until the transaction commits.</summary>
    internal void ReplayInTransaction(OffsetRecord record, long producerId)
    {
        if (record.Committed is not { } committed)
            return;
        _pending.Put(
            producerId,
            new OffsetKey(record.GroupId, record.Topic, record.Partition),
            new StoredOffset(committed, ++_replayed)
        );
    }

    /// <summary>
    /// Applies a transaction's pending offsets on commit, unless later records superseded them. Discards them on abort.
    /// </summary>
    internal void ReplayTransactionEnd(long producerId, bool isCommitted)
    {
        foreach (var (key, stored) in _pending.Take(producerId))
        {
            if (isCommitted && (!TryGet(key, out var present) || present.Place < stored.Place))
                Put(key, stored);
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
        if (!_groups.TryGetValue(key.GroupId, out var topics))
            _groups.Add(key.GroupId, topics = []);
        topics.CommittedAtMs = Math.Max(topics.CommittedAtMs, stored.Committed.CommittedAtMs);
        if (!topics.TryGetValue(key.Topic, out var rows))
        {
            topics.Add(key.Topic, rows = []);
            if (!_groupsByTopic.TryGetValue(key.Topic, out var groups))
                _groupsByTopic.Add(key.Topic, groups = new(StringComparer.Ordinal));
            groups.Add(key.GroupId);
        }

        if (!rows.ContainsKey(key.Partition))
            Count++;
        rows[key.Partition] = stored;
    }

    private void Remove(string groupId, string topic, int partition)
    {
        if (
            !_groups.TryGetValue(groupId, out var topics)
            || !topics.TryGetValue(topic, out var rows)
            || !rows.Remove(partition)
        )
            return;
        Count--;
        if (rows.Count > 0)
            return;
        topics.Remove(topic);
        if (_groupsByTopic[topic].Remove(groupId) && _groupsByTopic[topic].Count == 0)
            _groupsByTopic.Remove(topic);
        if (topics.Count == 0)
            _groups.Remove(groupId);
    }

    /// <summary>A group's offsets by topic and partition.</summary>
    private sealed class GroupOffsets() : Dictionary<string, Dictionary<int, StoredOffset>>(StringComparer.Ordinal)
    {
        internal long CommittedAtMs { get; set; }
    }
}

/// <summary>A committed offset and its position in replay order.</summary>
internal readonly record struct StoredOffset(CommittedOffset Committed, long Place);
