using System.Runtime.InteropServices;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// A fetch session (KIP-227). Remembers a client's partitions, so that requests and responses carry only changes.
/// Guarded by the cache's lock, except the targets, which are owned by the operation using the session.
/// </summary>
/// <param name="id">
/// The session id, which must be unguessable, because nothing ties a session to a connection. 0 for a session of
/// <see cref="ImplicitSessions"/>.
/// </param>
/// <param name="usesTopicIds">Whether its requests name topics by id.</param>
internal sealed class FetchSession(int id, bool usesTopicIds)
{
    private readonly Dictionary<FetchKey, FetchTarget> _byKey = [];
    private readonly List<FetchTarget> _targets = [];
    private readonly List<FetchTarget> _served = [];

    // Weak, so that an abandoned session keeps neither old metadata nor a closed connection in memory.
    private readonly WeakReference _image = new(null);
    private readonly WeakReference _client = new(null);

    internal int Id => id;

    internal bool UsesTopicIds => usesTopicIds;

    internal int NextEpoch { get; private set; } = 1;

    /// <summary>True while a request of the fetch session is in flight. Clients send one at a time.</summary>
    internal bool IsInUse
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The time of last use, on the broker's monotonic clock.</summary>
    internal long LastUsedTimestamp { get; set; }

    /// <summary>The number of partitions, including the idle ones.</summary>
    internal int Count => _byKey.Count;

    internal IdleTargets Idle { get; } = new();

    /// <summary>The partitions that are not idle, in read order: least recently served first.</summary>
    internal ReadOnlySpan<FetchTarget> Targets => CollectionsMarshal.AsSpan(_targets);

    /// <summary>Adds a partition or updates its fetch parameters.</summary>
    internal FetchTarget Put(FetchQuery query)
    {
        if (!_byKey.TryGetValue(query.Key, out var target))
        {
            target = new FetchTarget(query);
            _byKey.Add(query.Key, target);
            _targets.Add(target);
        }
        else if (target.Query != query)
        {
            Idle.Wake(target.Partition);
            target.Query = query;
        }

        return target;
    }

    /// <summary>
    /// Makes the partitions equal to those of a full fetch, and returns them in request order. Returns null if the
    /// request names a partition twice.
    /// </summary>
    internal List<FetchTarget>? ReplaceAll(FetchRequest request, int partitions)
    {
        var requested = new List<FetchTarget>(partitions);
        FetchTarget? previous = null;
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                // Clients repeat or rotate their list, so most partitions need no lookup.
                if (previous?.Successor is not { } target || !target.Query.Matches(topic, partition))
                {
                    target = Put(FetchQuery.Of(topic, partition));
                    previous?.Successor = target;
                }

                previous = target;
                if (IsIn(requested, target))
                    return null;

                // A full fetch reports the current offsets, and a change notification may still be on its way.
                if (!target.ConfirmStillAtEnd())
                    Idle.Wake(target.Partition);
                target.RequestPosition = requested.Count;
                requested.Add(target);
            }
        }

        if (Count > requested.Count)
        {
            Forget([.. _byKey.Where(each => !IsIn(requested, each.Value)).Select(static each => each.Key)]);

            // Only the last target can still refer to a removed one.
            previous?.Successor = null;
        }

        return requested;

        static bool IsIn(List<FetchTarget> targets, FetchTarget target) =>
            target.RequestPosition < targets.Count && targets[target.RequestPosition] == target;
    }

    /// <summary>Adds the partitions that have stopped being idle to the targets, and returns them.</summary>
    internal FetchTarget[] ActivateWoken()
    {
        var woken = Idle.TakeWoken();
        _targets.AddRange(woken.AsSpan());
        return woken;
    }

    /// <summary>
    /// Records the metadata and the connection for which the partitions are looked up and authorized. Returns false if
    /// the previous request had others, so that the idle partitions must be checked again.
    /// </summary>
    internal bool IsStillResolved(MetadataImage image, object client)
    {
        if (ReferenceEquals(_image.Target, image) && ReferenceEquals(_client.Target, client))
            return true;
        (_image.Target, _client.Target) = (image, client);
        return false;
    }

    internal void Forget(HashSet<FetchKey> keys)
    {
        foreach (var key in keys)
        {
            if (_byKey.Remove(key, out var removed))
                Idle.Wake(removed.Partition);
        }

        ActivateWoken();
        _targets.RemoveAll(target => keys.Contains(target.Query.Key));
    }

    /// <summary>
    /// Moves partitions that returned records in the last response to the end. Every partition eventually comes first,
    /// which is the only position where an oversized batch is returned (KP-28). Caught-up partitions become idle.
    /// </summary>
    internal void Rotate()
    {
        var kept = 0;
        foreach (var target in Targets)
        {
            if (target.WasServed)
                _served.Add(target);
            else if (!Idle.TryAdd(target))
                _targets[kept++] = target;
            target.WasServed = false;
        }

        CollectionsMarshal.SetCount(_targets, kept);
        _targets.AddRange(CollectionsMarshal.AsSpan(_served));
        _served.Clear();
    }

    /// <summary>Increments the epoch. It wraps to 1, because 0 requests a new session.</summary>
    internal void Advance() => NextEpoch = NextEpoch == int.MaxValue ? 1 : NextEpoch + 1;
}
