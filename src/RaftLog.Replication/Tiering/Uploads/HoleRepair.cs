using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Closes a hole between the tiered end and the leader's first segment, at which consumers and uploads would stop. A
/// crash leaves one if a full disk had deleted segments for a trim that it could not write (ADR 0042).
/// </summary>
/// <remarks>
/// Nothing proves that a trim was the cause. The records before the hole therefore stay, and its offsets are skipped
/// only if no replica and no object may have them.
/// </remarks>
internal sealed class HoleRepair(LeaderTerm leader, CatalogEditor editor)
{
    private bool _mayBeStored;

    /// <summary>In a compacted log, the hole may have had the tombstones of earlier records.</summary>
    private bool IsCompacted =>
        leader.Partition.Settings.Compaction is not null
        || leader.Partition.CompactionHorizon > Offset.Max(editor.Current.CleanedEnd, leader.LogStart);

    internal async Task RunAsync(BackupHistories histories)
    {
        var (catalog, local) = (editor.Current, leader.Log.SegmentBoundaries[0]);
        if (!HasHole() || _mayBeStored || IsCompacted)
            return;

        // This call also waits for a pending trim, which may explain the missing segments.
        if (await leader.Source.MayOthersHaveOlderSegmentsAsync(leader.Term) || !HasHole())
            return;

        // A store that lacks listed objects may be the wrong store.
        var inventory = new ObjectInventory(leader.Storage, leader.Partition.Id);
        if ((await inventory.FindLostAsync(catalog.Rows, static _ => false)).Count > 0)
            return;
        _mayBeStored = await new LostRecordSearch(leader, catalog).MayHaveLaterRecordsAsync(inventory, histories.Own);
        if (_mayBeStored)
            return;

        var hole = catalog.Rows[^1] with
        {
            Level = 0,
            Start = catalog.End,
            End = new(local.FirstIndex, local.BaseOffset),
        };
        var extended = catalog with { Rows = catalog.Rows.Add(hole), LocalStart = local.BaseOffset };
        await editor.CommitAsync(await editor.Objects.WithGapAsync(extended, hole, leader.PutAsync));
        TieringLog.HoleSkipped(leader.Storage.Logger, leader.Partition.Name, hole.Start.Offset, hole.End.Offset - 1);

        bool HasHole() => leader.LogStart < catalog.End.Offset && catalog.End.Offset < local.BaseOffset;
    }
}
