using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// Compares a leader's catalog with the object store, and uploads missing and corrupt objects again. Its result is the
/// one verdict that backups, health checks and metrics report.
/// </summary>
internal sealed class ObjectAudit(LeaderTerm leader, CatalogEditor editor, ObjectUploader uploader)
{
    private ImmutableSortedSet<Offset> _suspects = [];

    /// <summary>The objects that could not be replaced, in order. Thread-safe.</summary>
    internal IReadOnlyList<LostObject> Lost { get; private set; } = [];

    /// <summary>A sentence about <see cref="Lost"/>; null if it is empty. Thread-safe.</summary>
    internal string? Loss { get; private set; }

    /// <summary>The number of audits so far.</summary>
    internal int Count { get; private set; }

    internal bool IsDue => !_suspects.IsEmpty;

    /// <summary>
    /// Makes the next audit read the objects that have an offset or start at it, as an object that has only commands
    /// does. Thread-safe.
    /// </summary>
    internal void Suspect(Offset offset)
    {
        if (!Lost.Any(each => each.Row.Overlaps(offset, offset + 1)))
            ImmutableInterlocked.Update(ref _suspects, known => known.Add(offset));
    }

    /// <summary>Returns true if objects were replaced.</summary>
    internal async Task<bool> RunAsync(ObjectInventory inventory)
    {
        // An object that was lost is read again, because an operator may have put it back.
        var (suspects, known) = (_suspects, Lost.Select(static each => each.Row).ToHashSet());
        var found = await inventory.FindLostAsync(editor.Current.Rows, row =>
            known.Contains(row)
            || suspects.Any(offset => row.Start.Offset == offset || row.Overlaps(offset, offset + 1))
        );
        List<LostObject> lost = [];
        foreach (var each in found)
        {
            if (!await uploader.TryUploadAgainAsync(each.Row))
                lost.Add(each);
        }

        (Lost, Loss, Count) = (lost, LostObject.Describe(lost), Count + 1);
        ImmutableInterlocked.Update(ref _suspects, all => all.Except(suspects));
        if (found.Count > lost.Count)
            TieringLog.ObjectsUploadedAgain(leader.Storage.Logger, leader.Partition.Name, found.Count - lost.Count);
        if (Loss is not null)
            TieringLog.ObjectsLost(leader.Storage.Logger, leader.Partition.Name, Loss);
        return found.Count > lost.Count;
    }
}
