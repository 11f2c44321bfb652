using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>Commits new versions of a leader's catalog, and moves rows into and out of pages.</summary>
/// <remarks>
/// A term has one editor, which runs one change at a time. Nothing else changes the catalog in that term.
/// </remarks>
internal sealed class CatalogEditor(LeaderTerm leader)
{
    internal RemoteObjects Objects { get; } = new(leader.Storage, leader.Partition.Id, usesCache: true);

    /// <summary>
    /// The committed catalog. Each upload cycle sets it first, because a failed command may still commit.
    /// </summary>
    internal RemoteCatalog Current { get; set; } = RemoteCatalog.Empty;

    /// <summary>Commits a catalog whose objects all exist.</summary>
    internal async Task CommitAsync(RemoteCatalog next)
    {
        var count = leader.Options.PageRows;
        while (FindRunToPage(next, count) is { } position)
        {
            var (page, content) = RemoteObject.PageOf(next.Rows.Slice(position, count));
            next = next.Replace(position, count, await leader.PutAsync(page, content));
        }

        await leader.RunAsync(next.ToBytes);
        Current = next;
    }

    /// <summary>
    /// Drops the rows below the log start. The first row becomes an object, so that retention can judge it.
    /// </summary>
    internal async Task ExpireAsync()
    {
        var next = Current.TrimmedTo(leader.LogStart);
        try
        {
            while (next.Rows is [{ IsPage: true }, ..])
                next = (await Objects.ExpandAsync(next, LogIndex.Zero)).Catalog.TrimmedTo(leader.LogStart);
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            // A lost page must not stop uploads. The sweep reports it, and it expires as a whole.
        }

        if (next != Current)
            await CommitAsync(next);
    }

    /// <summary>
    /// Finds consecutive rows of one level. The oldest rows stay for retention, and the newest for merging.
    /// </summary>
    private static int? FindRunToPage(RemoteCatalog catalog, int count)
    {
        var start = count;
        for (var i = start; i < catalog.Rows.Length - (count / 2); i++)
        {
            if (catalog.Rows[i].Level != catalog.Rows[start].Level)
                start = i;
            if (i + 1 - start == count)
                return start;
        }

        return null;
    }
}
