using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// A broker's LRU cache of blocks, footers and pages. Concurrent readers share one load. Thread-safe.
/// </summary>
/// <remarks>
/// An item counts from the moment its load starts, and loads take at most half of the capacity. Items that were read
/// ahead and not used yet take at most a quarter, so that many readers do not evict each other's next blocks.
/// </remarks>
internal sealed class RemoteCache(RemoteStorageOptions options, TimeProvider time)
{
    private const int LoadsMax = 32;
    private const int ReadersMax = 16 << 10;

    private static readonly TimeSpan IdleLifetime = TimeSpan.FromSeconds(30);

    /// <summary>A failure is cached too, because consumers retry at once.</summary>
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Key, long Position), LinkedListNode<Item>> _items = [];
    private readonly LinkedList<Item> _byLastUse = [];
    private readonly AsyncSlots _loads = new((int)Math.Clamp(options.CacheBytes / options.BlockBytes / 2, 1, LoadsMax));
    private long _bytes;
    private long _readAheadBytes;
    private int _readers;

    /// <summary>The buffers for blocks.</summary>
    internal PayloadPool Payloads { get; } = new(options.CacheBytes / 4);

    internal long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// Returns a cached value, or loads it. The caller must release a value that is a <see cref="Payload"/>.
    /// </summary>
    internal async Task<object> GetAsync((string Key, long Position) id, int bytes, Func<Task<object>> load)
    {
        Item item;
        lock (_lock)
        {
            if (_readers >= ReadersMax)
                throw new ObjectStoreException($"{ReadersMax} reads are already waiting for the object store.");
            item = Use(id) ?? Add(id, bytes, load);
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
                (item.Readers, _readers) = (item.Readers - 1, _readers - 1);
        }
    }

    /// <summary>Starts a load unless the item is cached. Returns false if the cache is too busy.</summary>
    internal bool TryReadAhead((string Key, long Position) id, int bytes, Func<Task<object>> load)
    {
        lock (_lock)
        {
            if (_items.ContainsKey(id))
                return true;
            if (!_loads.HasFree || _readAheadBytes + bytes > options.CacheBytes / 4)
                return false;
            Add(id, bytes, load).IsReadAhead = true;
            _readAheadBytes += bytes;
            return true;
        }
    }

    /// <summary>Releases the items that have not been used for a while.</summary>
    internal void RemoveIdle()
    {
        lock (_lock)
        {
            RemoveOldestWhile(item => time.GetElapsedTime(item.UsedAt) > IdleLifetime);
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

    private Item Add((string Key, long Position) id, int bytes, Func<Task<object>> load)
    {
        var node = _items[id] = _byLastUse.AddLast(new Item(id, bytes) { UsedAt = time.GetTimestamp() });
        node.Value.Loaded = LoadAsync(node, load);
        return node.Value;
    }

    private async Task LoadAsync(LinkedListNode<Item> node, Func<Task<object>> load)
    {
        // Leave the caller's lock and thread, which may be a socket's thread.
        await Task.Yield();
        using var slot = await _loads.TakeAsync();
        lock (_lock)
        {
            _bytes += node.Value.Bytes;
            RemoveOldestWhile(_ => _bytes > options.CacheBytes);
        }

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
        }
    }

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

    private void RemoveOldestWhile(Func<Item, bool> condition)
    {
        for (var node = _byLastUse.First; node is not null && condition(node.Value); )
        {
            var next = node.Next;
            if (node.Value is { Readers: 0, Loaded.IsCompleted: true })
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
        (node.Value.Value as Payload)?.Release();
    }

    private sealed record Item((string Key, long Position) Id, int Bytes)
    {
        internal Task Loaded { get; set; } = Task.CompletedTask;

        internal object? Value { get; set; }

        internal Exception? Failure { get; set; }

        internal int Readers { get; set; }

        internal long UsedAt { get; set; }

        internal bool IsReadAhead { get; set; }
    }
}
