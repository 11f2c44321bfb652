namespace RaftLog.Coordination.ConsumerGroups.Offsets;

/// <summary>
/// The pending offsets of open transactions: each producer's latest offset for each group and partition.
/// </summary>
internal sealed class PendingOffsets
{
    private readonly Dictionary<string, Dictionary<OffsetKey, Dictionary<long, StoredOffset>>> _groups = new(
        StringComparer.Ordinal
    );
    private readonly Dictionary<long, HashSet<OffsetKey>> _producers = [];

    internal IEnumerable<string> Groups => _groups.Keys;

    internal bool Has(string groupId) => _groups.ContainsKey(groupId);

    internal bool Has(in OffsetKey key) => Find(key) is not null;

    internal IEnumerable<OffsetKey> KeysOf(string groupId) =>
        _groups.TryGetValue(groupId, out var keys) ? keys.Keys : [];

    internal IEnumerable<StoredOffset> Of(in OffsetKey key) => Find(key) is { } senders ? senders.Values : [];

    internal void Put(long producerId, in OffsetKey key, in StoredOffset stored)
    {
        if (!_groups.TryGetValue(key.GroupId, out var keys))
            _groups.Add(key.GroupId, keys = []);
        if (!keys.TryGetValue(key, out var senders))
            keys.Add(key, senders = []);
        senders[producerId] = stored;
        if (!_producers.TryGetValue(producerId, out var sent))
            _producers.Add(producerId, sent = []);
        sent.Add(key);
    }

    /// <summary>Removes a key from every open transaction.</summary>
    internal void Remove(in OffsetKey key)
    {
        if (_groups.TryGetValue(key.GroupId, out var keys) && keys.Remove(key) && keys.Count == 0)
            _groups.Remove(key.GroupId);
    }

    /// <summary>Removes and returns a producer's pending offsets.</summary>
    internal List<(OffsetKey Key, StoredOffset Stored)> Take(long producerId)
    {
        List<(OffsetKey, StoredOffset)> taken = [];
        if (!_producers.Remove(producerId, out var sent))
            return taken;
        foreach (var key in sent)
        {
            if (Find(key) is not { } senders || !senders.Remove(producerId, out var stored))
                continue;
            taken.Add((key, stored));
            if (senders.Count == 0)
                Remove(key);
        }

        return taken;
    }

    private Dictionary<long, StoredOffset>? Find(in OffsetKey key) =>
        _groups.GetValueOrDefault(key.GroupId)?.GetValueOrDefault(key);
}
