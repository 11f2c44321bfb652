using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// A broker's LRU cache of blocks, footers and pages. Concurrent readers share one load. Thread-safe.
/// </summary>
/// <remarks>
/// An item counts from the moment its load starts, and loads take at most half of the capacity. Items that were read
/// ahead and not used yet take at most a quarter, so that many readers do not evict each other's next blocks. Consumed
/// blocks are evicted first. If the cache is full of new, unread blocks, a load waits for room, so that readers take
/// turns instead of downloading their blocks repeatedly. Nothing is read ahead while blocks load slowly, because a
/// saturated link would take the bandwidth from the blocks that consumers wait for.
/// </remarks>
internal sealed class RemoteCache(RemoteStorageOptions options, TimeProvider time)
{
    private const int LoadsMax = 32;
    private const int ReadersMax = 16 << 10;

    private static readonly TimeSpan IdleLifetime = TimeSpan.FromSeconds(30);

    /// <summary>A failure is cached too, because consumers retry at once.</summary>
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromMilliseconds(500);

    /// <summary>The time that a consumer has to read a new block, and the longest wait of a load for room.</summary>
    private static readonly TimeSpan ReservationTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Key, long Position), LinkedListNode<Item>> _items = [];
    private readonly LinkedList<Item> _byLastUse = [];
    private readonly AsyncSlots _loads = new((int)Math.Clamp(options.CacheBytes / options.BlockBytes / 2, 1, LoadsMax));
    private readonly Dictionary<RaftGroupId, List<Item>> _unread = [];
    private TaskCompletionSource? _roomFreed;
    private long _bytes;
    private long _unreadBytes;
    private long _readAheadBytes;
    private int _readers;
    private bool _isLinkSlow;

    internal PayloadPool Payloads { get; } = new(options.CacheBytes / 4);

    internal long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// Returns a cached value, or loads it. The caller must release a value that is a <see cref="Payload"/>.
    /// </summary>
    internal async Task<object> GetAsync(
        (string Key, long Position) id,
        int bytes,
        UnreadRange? unread,
        Func<Task<object>> load
    )
    {
        Item item;
        lock (_lock)
        {
            if (_readers >= ReadersMax)
                throw new ObjectStoreException($"{ReadersMax} reads are already waiting for the object store.");
            item = Use(id) ?? Add(id, bytes, unread, load);
            (item.Readers, _readers) = (item.Readers + 1, _readers + 1);
        }

        try
        {
            await item.Loaded;
            (item.Value as Payload)?.AddReference();
            return item.Value ?? throw item.Failure!; // a finished load has set one of the two
        }
        finally
        {
            lock (_lock)
            {
                (item.Readers, _readers) = (item.Readers - 1, _readers - 1);
                if (item.IsConsumed)
                    WakeLoads();
            }
        }
    }

    /// <summary>Starts a load unless the item is cached. Returns false if the cache is too busy.</summary>
    internal bool TryReadAhead((string Key, long Position) id, int bytes, UnreadRange? unread, Func<Task<object>> load)
    {
        lock (_lock)
        {
            if (_items.ContainsKey(id))
                return true;
            if (
                _isLinkSlow
                || !_loads.HasFree
                || _readAheadBytes + bytes > options.CacheBytes / 4
                || _unreadBytes + bytes > options.CacheBytes * 3 / 4
            )
                return false;
            Add(id, bytes, unread, load).IsReadAhead = true;
            _readAheadBytes += bytes;
            return true;
        }
    }

    /// <summary>
    /// Marks the block that ends at a consumer's position as consumed. Reading a block does not prove that, because the
    /// fetch may have ended before the read. Returns true if an unread block at the position is loaded.
    /// </summary>
    internal bool AdvanceTo(RaftGroupId group, Offset position)
    {
        lock (_lock)
        {
            if (!_unread.TryGetValue(group, out var blocks))
                return false;
            if (blocks.Find(item => item.Value is not null && item.Unread?.End == position) is { } consumed)
                MarkConsumed(consumed);
            return blocks.Exists(item =>
                item is { Value: not null, Unread: { } range } && range.Start <= position && position < range.End
            );
        }
    }

    /// <summary>Releases the items that have not been used for a while.</summary>
    internal void RemoveIdle()
    {
        lock (_lock)
        {
            // A consumer that waits for a block has not abandoned the blocks after that block.
            foreach (var blocks in _unread.Values)
            {
                var awaited = blocks
                    .Where(static item => !item.Loaded.IsCompleted)
                    .Min(static item => item.Unread?.End);
                foreach (var item in blocks.Where(item => item.Unread?.Start >= awaited))
                    Touch(_items[item.Id]);
            }

            RemoveOldestWhile(item => time.GetElapsedTime(item.UsedAt) > IdleLifetime, static _ => true);
            if (_items.Count == 0)
                Payloads.Trim(0);
        }
    }

    private Item? Use((string Key, long Position) id)
    {
        if (!_items.TryGetValue(id, out var node))
            return null;
        var item = node.Value;
        if (item.Failure is null)
        {
            EndReadAhead(item);
            Touch(node);
        }
        else if (item.IsReadAhead || time.GetElapsedTime(item.UsedAt) >= FailureLifetime)
        {
            Remove(node);
            return null;
        }

        return item;
    }

    private Item Add((string Key, long Position) id, int bytes, UnreadRange? unread, Func<Task<object>> load)
    {
        var node = _items[id] = _byLastUse.AddLast(new Item(id, bytes) { UsedAt = time.GetTimestamp() });
        node.Value.IsBlock = unread is not null;
        if (unread is { } range && range.Start < range.End)
        {
            (node.Value.Unread, _unreadBytes) = (range, _unreadBytes + bytes);
            _unread.TryAdd(range.Group, []);
            _unread[range.Group].Add(node.Value);
        }

        node.Value.Loaded = LoadAsync(node, load);
        return node.Value;
    }

    private async Task LoadAsync(LinkedListNode<Item> node, Func<Task<object>> load)
    {
        // Leave the caller's lock and thread, which may be a socket's thread.
        await Task.Yield();
        using var slot = await _loads.TakeAsync();
        var since = time.GetTimestamp();
        while (TakeRoom(node.Value.Bytes, mayWait: time.GetElapsedTime(since) < ReservationTime) is { } freed)
        {
            using var timer = time.CreateTimer(
                _ => freed.TrySetResult(),
                null,
                ReservationTime / 10,
                Timeout.InfiniteTimeSpan
            );
            await freed.Task;
        }

        var started = time.GetTimestamp();
        (object? Value, Exception? Failure) result;
        try
        {
            result = (await load(), null);
        }
        catch (Exception e) when (e is ObjectStoreException or InvalidDataException)
        {
            result = (null, e as ObjectStoreException ?? new ObjectStoreException(e.Message, e));
        }

        lock (_lock)
        {
            (node.Value.Value, node.Value.Failure) = result;
            Touch(node);
            node.Value.LoadedAt = node.Value.UsedAt;
            if (result.Failure is not null)
                MarkConsumed(node.Value);
            else if (node.Value.IsBlock)
                _isLinkSlow = time.GetElapsedTime(started) > options.RequestTimeout / 2;
        }
    }

    /// <summary>
    /// Evicts items, and counts a new item. Returns null, or a signal to await before the next attempt.
    /// </summary>
    private TaskCompletionSource? TakeRoom(int bytes, bool mayWait)
    {
        lock (_lock)
        {
            // Waiting helps only if several consumers hold the room. A sole consumer would wait for itself.
            mayWait &=
                IsFull()
                && _unreadBytes > options.CacheBytes / 2
                && _unread.Values.Sum(static blocks => blocks.Count(static item => !item.IsReadAhead)) > 1;
            RemoveOldestWhile(_ => IsFull(), static item => item.IsConsumed);
            RemoveOldestWhile(
                _ => IsFull(),
                item => !mayWait || time.GetElapsedTime(item.IsBlock ? item.LoadedAt : item.UsedAt) >= ReservationTime
            );
            if (mayWait && IsFull())
                return _roomFreed is { Task.IsCompleted: false }
                    ? _roomFreed
                    : _roomFreed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _bytes += bytes;
            return null;
        }

        bool IsFull() => _bytes + bytes > options.CacheBytes;
    }

    private void MarkConsumed(Item item)
    {
        if (item.Unread is not { Group: var group })
            return;
        (item.Unread, _unreadBytes) = (null, _unreadBytes - item.Bytes);
        _unread[group].Remove(item);
        if (_unread[group].Count == 0)
            _unread.Remove(group);
        WakeLoads();
    }

    private void WakeLoads() => _roomFreed?.TrySetResult();

    private void Touch(LinkedListNode<Item> node)
    {
        node.Value.UsedAt = time.GetTimestamp();
        _byLastUse.Remove(node);
        _byLastUse.AddLast(node);
    }

    private void EndReadAhead(Item item)
    {
        if (item.IsReadAhead)
            (_readAheadBytes, item.IsReadAhead) = (_readAheadBytes - item.Bytes, false);
    }

    private void RemoveOldestWhile(Func<Item, bool> condition, Func<Item, bool> filter)
    {
        for (var node = _byLastUse.First; node is not null && condition(node.Value); )
        {
            var next = node.Next;
            if (node.Value is { Readers: 0, Loaded.IsCompleted: true } && filter(node.Value))
                Remove(node);
            node = next;
        }
    }

    private void Remove(LinkedListNode<Item> node)
    {
        _items.Remove(node.Value.Id);
        _byLastUse.Remove(node);
        _bytes -= node.Value.Bytes;
        EndReadAhead(node.Value);
        MarkConsumed(node.Value);
        (node.Value.Value as Payload)?.Release();
    }

    /// <summary>The offsets of a block that a consumer is going to read. Empty for a search or a repair.</summary>
    internal readonly record struct UnreadRange(RaftGroupId Group, Offset Start, Offset End);

    private sealed record Item((string Key, long Position) Id, int Bytes)
    {
        internal Task Loaded { get; set; } = Task.CompletedTask;

        internal object? Value { get; set; }

        internal Exception? Failure { get; set; }

        internal int Readers { get; set; }

        internal long UsedAt { get; set; }

        internal long LoadedAt { get; set; }

        internal bool IsBlock { get; set; }

        internal UnreadRange? Unread { get; set; }

        internal bool IsConsumed => IsBlock && Unread is null;

        internal bool IsReadAhead { get; set; }
    }
}
