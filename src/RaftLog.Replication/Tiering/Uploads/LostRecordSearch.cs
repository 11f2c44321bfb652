using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Log;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Finds unlisted objects that may hold the only copy of committed records, as after an unclean election.
/// </summary>
/// <remarks>
/// A leader uploads only committed records, so its objects end at or before the first offset of any later term. An
/// object that ends after that offset proves that the log has lost records. So does an object of a term that the log
/// has skipped.
/// </remarks>
internal sealed class LostRecordSearch(LeaderTerm leader, RemoteCatalog catalog)
{
    /// <summary>
    /// The last name of a term need not have the last records, because a merged object starts earlier.
    /// </summary>
    private const int ObjectsPerTerm = 64;

    private const int TailBytes = 64 << 10;
    private const int TailBytesMax = 4 << 20;

    /// <summary>True if some offsets were never trimmed, but are neither in the catalog nor in the log.</summary>
    private bool HasGap =>
        leader.Source.State.LogStartOffset < leader.LogStart
        || Offset.Max(catalog.End.Offset, leader.LogStart) < leader.Log.FirstOffset;

    /// <summary>Returns the last earlier term that may have such an object; null if there is none.</summary>
    /// <param name="unlisted">The unlisted objects in the cluster's own folder, sorted by name.</param>
    /// <param name="lacksObjects">
    /// True if listed objects are missing. An unlisted object may have replaced them.
    /// </param>
    internal async Task<Term?> FindLastTermAsync(IEnumerable<StoredObject> unlisted, bool lacksObjects)
    {
        var epochs = catalog.EpochsWith(leader.Log.Epochs).Rows.ToArray();
        var data = unlisted.Where(static each => each.Name.EndsWith(RemoteKeys.DataSuffix, StringComparison.Ordinal));
        foreach (
            var term in data.Reverse()
                .GroupBy(static each => RemoteKeys.TermOf(each.Name))
                .Where(term => term.Key < leader.Term)
        )
        {
            if (lacksObjects || HasGap || (IsSkipped(term.Key) && term.Any(MayHaveRecords)))
                return term.Key;
            var termEnd = epochs
                .Where(row => row.Term > term.Key)
                .Select(static row => row.StartOffset)
                .FirstOrDefault(leader.Log.EndOffset);
            foreach (var stored in term.Take(ObjectsPerTerm))
            {
                var end = await ReadEndAsync(leader.Folder, stored);

                // An unreadable object is kept until its term has expired.
                if (
                    (end ?? termEnd + 1) > Offset.Max(termEnd, leader.LogStart)
                    && (end is not null || await IsStoredAsync(stored))
                )
                    return term.Key;
            }
        }

        return null;
    }

    /// <summary>True if an unlisted object of the cluster or of its sources may end after the catalog.</summary>
    /// <param name="inventory">The inventory of the catalog.</param>
    /// <param name="own">The cluster's history.</param>
    internal async Task<bool> MayHaveLaterRecordsAsync(ObjectInventory inventory, BackupHistory own)
    {
        foreach (var folder in own.Sources.Add(own.Id).Select(id => RemoteKeys.Folder(id, leader.Partition.Id)))
        {
            var terms =
                from stored in await inventory.ListAsync(folder)
                where stored.Name.EndsWith(RemoteKeys.DataSuffix, StringComparison.Ordinal)
                where !inventory.Listed.Contains(folder + stored.Name)
                group stored by RemoteKeys.TermOf(stored.Name);
            foreach (var stored in terms.SelectMany(static term => term.TakeLast(ObjectsPerTerm)))
            {
                if (await ReadEndAsync(folder, stored) is not { } end || end > catalog.End.Offset)
                    return true;
            }
        }

        return false;
    }

    /// <summary>False for a gap object, which a restore names after its manifest's term.</summary>
    private static bool MayHaveRecords(StoredObject stored) =>
        stored.Bytes >= PartitionLog.EntryHeaderBytes + RecordBatchHeader.Bytes;

    private bool IsSkipped(Term? term) =>
        leader.Log.Epochs.Rows.ToArray() is [var first, ..] rows
        && first.Term < term
        && !Array.Exists(rows, row => row.Term == term);

    /// <summary>The previous leader may have deleted the object since the listing.</summary>
    private async Task<bool> IsStoredAsync(StoredObject stored) =>
        (await leader.Storage.Client.ListAsync(leader.Folder)).Contains(stored);

    private async Task<Offset?> ReadEndAsync(string folder, StoredObject stored) =>
        await ReadEndAsync(folder, stored, TailBytes) ?? await ReadEndAsync(folder, stored, TailBytesMax);

    /// <summary>Returns an object's end offset; null if its last bytes contain no intact footer.</summary>
    private async Task<Offset?> ReadEndAsync(string folder, StoredObject stored, int tailBytes)
    {
        var key = folder + stored.Name;
        var tail = new byte[Math.Min(stored.Bytes, tailBytes)];
        ObjectFooter? footer = null;
        try
        {
            if (tail.Length > 0)
                await leader.Storage.Client.ReadAsync(key, stored.Bytes - tail.Length, tail, bytes =>
                    (footer = ObjectFooter.Find(bytes)) is not null
                );
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            return null;
        }

        return footer?.Blocks[^1].End.Offset;
    }
}
