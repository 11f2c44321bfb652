using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>Reads and verifies the pages, footers and blocks of one partition. Thread-safe.</summary>
/// <param name="storage">The broker's tiered storage.</param>
/// <param name="group">The partition.</param>
/// <param name="usesCache">False to read everything from the store, and leave the cache to consumers.</param>
internal sealed class RemoteObjects(RemoteStorage storage, RaftGroupId group, bool usesCache)
{
    /// <summary>The size of a decoded footer or page, as a multiple of its encoded size.</summary>
    private const int DecodedFactor = 6;

    /// <summary>The size of a cache item's key and bookkeeping.</summary>
    private const int ItemBytes = 512;

    internal Task<RemoteObject[]> ReadPageAsync(RemoteObject page) =>
        ReadFooterAsync(page, static bytes => RemoteFormat.Decode(RemoteKind.Page, bytes, RemoteObject.ReadRows));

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

    private Task<T> ReadFooterAsync<T>(RemoteObject row, Func<byte[], T> decode)
        where T : class
    {
        var key = row.KeyIn(group);
        return GetAsync<T>(key, row.FooterPosition, row.FooterBytes * DecodedFactor, unread: null, async () =>
        {
            var footer = new byte[row.FooterBytes];
            await storage.Client.ReadAsync(key, row.FooterPosition, footer, bytes =>
                RemoteFormat.IsIntact(bytes) && RemoteFormat.CrcOf(bytes) == row.FooterCrc
            );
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
