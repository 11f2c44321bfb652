using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>Reads and verifies the pages, footers and blocks of one partition. Thread-safe.</summary>
/// <param name="storage">The broker's tiered storage.</param>
/// <param name="usesCache">False to read everything from the store, and leave the cache to consumers.</param>
internal sealed class RemoteObjects(RemoteStorage storage, RaftGroupId group, bool usesCache)
{
    /// <summary>The size of a decoded footer or page, as a multiple of its encoded size.</summary>
    private const int DecodedFactor = 6;

    /// <summary>The size of a cache item's key and bookkeeping.</summary>
    private const int ItemBytes = 512;

    internal async Task<RemoteObject[]> ReadPageAsync(RemoteObject page)
    {
        var rows = await ReadFooterAsync(page, RemoteObject.RowsOf);
        return page.Topic == Guid.Empty ? rows : Array.ConvertAll(rows, row => row.InheritedFrom(page.Topic));
    }

    internal Task<ObjectFooter> ReadFooterAsync(RemoteObject row) => ReadFooterAsync(row, ObjectFooter.Read);

    /// <summary>Reads a block, which the caller releases. A consumer passes its position.</summary>
    internal Task<Payload> ReadBlockAsync(RemoteObject row, ObjectFooter.Block block, Offset? from = null)
    {
        var key = row.KeyIn(group);
        return GetAsync<Payload>(
            key,
            block.Position,
            block.Bytes,
            new(group, from ?? block.End.Offset, block.End.Offset),
            () => LoadAsync(key, block)
        );
    }

    /// <summary>Visits a data object's blocks in order, each with the object's aborted transactions.</summary>
    internal async Task ReadBlocksAsync(RemoteObject row, Func<ReadOnlyMemory<byte>, AbortedTransactions, Task> visit)
    {
        var footer = await ReadFooterAsync(row);
        var aborted = new AbortedTransactions(footer.Aborted);
        foreach (var block in footer.Blocks)
        {
            var payload = await ReadBlockAsync(row, block);
            try
            {
                await visit(payload.Memory, aborted);
            }
            finally
            {
                payload.Release();
            }
        }
    }

    /// <summary>Verifies every checksum of a data object.</summary>
    internal Task VerifyAsync(RemoteObject row) => ReadBlocksAsync(row, static (_, _) => Task.CompletedTask);

    /// <summary>Reads and verifies a whole data object with one request.</summary>
    internal Task ReadWholeAsync(RemoteObject row, Memory<byte> destination) =>
        storage.Client.ReadAsync(row.KeyIn(group), 0, destination, bytes =>
        {
            var footer = bytes[(int)row.FooterPosition..];
            if (!IsFooterOf(row, footer))
                return false;
            foreach (var block in ObjectFooter.Read(footer.ToArray()).Blocks)
            {
                if (Crc32C.Compute(bytes.Slice(block.Position, block.Bytes)) != block.Crc)
                    return false;
            }

            return true;
        });

    /// <summary>
    /// Replaces pages by their rows, until the first row that ends after <paramref name="index"/> has at most the given
    /// level.
    /// </summary>
    /// <returns>The catalog and that row's position, which is the number of rows if there is no such row.</returns>
    internal async Task<(RemoteCatalog Catalog, int Position)> ExpandAsync(
        RemoteCatalog catalog,
        LogIndex index,
        int level = 0
    )
    {
        while (true)
        {
            var position = catalog.Rows.Count(row => row.End.Index <= index);
            if (position == catalog.Rows.Length || catalog.Rows[position].Level <= level)
                return (catalog, position);
            catalog = catalog.Replace(position, 1, await ReadPageAsync(catalog.Rows[position]));
        }
    }

    /// <summary>Replaces a lost object or page by an object that has no records, which consumers pass over.</summary>
    /// <param name="lost">The lost row.</param>
    /// <param name="put">Names and uploads the new object.</param>
    internal async Task<RemoteCatalog> WithGapAsync(
        RemoteCatalog catalog,
        RemoteObject lost,
        Func<RemoteObject, ReadOnlyMemory<byte>, Task<RemoteObject>> put
    )
    {
        var writer = new ObjectWriter(storage.Options).Reset();
        writer.TryAdd(
            new LogEntry
            {
                Kind = EntryKind.Gap,
                Index = lost.Start.Index,
                IndexSpan = checked((int)(lost.End.Index - lost.Start.Index)),
                Term = catalog.Epochs.At(lost.Start.Offset),
                BaseOffset = lost.Start.Offset,
                RecordSpan = lost.End.Offset - lost.Start.Offset,
                AppendTimeMs = lost.NewestTimeMs,
            }
        );
        var (gap, content) = writer.Finish();
        var (expanded, position) = await ExpandAsync(catalog, lost.Start.Index, lost.Level);
        return expanded.Replace(position, 1, await put(gap, content));
    }

    internal bool TryReadAhead(RemoteObject row, ObjectFooter.Block block, Offset from)
    {
        var key = row.KeyIn(group);
        return storage.Cache.TryReadAhead(
            (key, block.Position),
            block.Bytes + ItemBytes,
            new(group, from, block.End.Offset),
            () => LoadAsync(key, block)
        );
    }

    /// <summary>
    /// Enumerates data objects in order. A page that the filter rejects is skipped without being read.
    /// </summary>
    internal async IAsyncEnumerable<RemoteObject> WalkAsync(
        IEnumerable<RemoteObject> rows,
        Func<RemoteObject, bool> filter
    )
    {
        foreach (var row in rows.Where(filter))
        {
            if (!row.IsPage)
            {
                yield return row;
                continue;
            }

            await foreach (var child in WalkAsync(await ReadPageAsync(row), filter))
                yield return child;
        }
    }

    /// <summary>Finds the first block whose end is past a position; null if there is none.</summary>
    internal async Task<(RemoteObject Row, ObjectFooter Footer, ObjectFooter.Block Block)?> FindBlockAsync(
        RemoteCatalog catalog,
        Func<EntryBoundary, bool> isPast
    )
    {
        await foreach (var row in WalkAsync(catalog.Rows, row => isPast(row.End)))
        {
            var footer = await ReadFooterAsync(row);
            return (row, footer, footer.Blocks.First(block => isPast(block.End)));
        }

        return null;
    }

    private static bool IsFooterOf(RemoteObject row, ReadOnlySpan<byte> bytes) =>
        RemoteFormat.IsIntact(bytes) && RemoteFormat.CrcOf(bytes) == row.FooterCrc;

    private Task<T> ReadFooterAsync<T>(RemoteObject row, Func<byte[], T> decode)
        where T : class
    {
        var key = row.KeyIn(group);
        return GetAsync<T>(key, row.FooterPosition, row.FooterBytes * DecodedFactor, unread: null, async () =>
        {
            var footer = new byte[row.FooterBytes];
            await storage.Client.ReadAsync(key, row.FooterPosition, footer, bytes => IsFooterOf(row, bytes));
            return decode(footer);
        });
    }

    private async Task<T> GetAsync<T>(
        string key,
        long position,
        int bytes,
        RemoteCache.UnreadRange? unread,
        Func<Task<object>> load
    ) => (T)await (usesCache ? storage.Cache.GetAsync((key, position), bytes + ItemBytes, unread, load) : load());

    private async Task<object> LoadAsync(string key, ObjectFooter.Block block)
    {
        var payload = storage.Cache.Payloads.Rent(block.Bytes);
        try
        {
            await storage.Client.ReadAsync(key, block.Position, payload.Memory, bytes =>
                Crc32C.Compute(bytes) == block.Crc
            );
            return payload;
        }
        catch (ObjectStoreException)
        {
            payload.Release();
            throw;
        }
    }
}
