using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>One share group's replicated delivery state in one partition. It contains no locks.</summary>
internal sealed class ShareState(long epoch, Offset start)
{
    /// <summary>Changes with every reset. A reset or deletion that expects another epoch is fenced.</summary>
    internal long Epoch => epoch;

    /// <summary>No record at or above this offset has an outcome.</summary>
    internal Offset Cursor { get; private set; } = start;

    /// <summary>The unfinished records below the cursor. All other records below the cursor are finished.</summary>
    internal RangeMap Unfinished { get; } = new();

    /// <summary>All records below this offset are finished.</summary>
    internal Offset StartOffset => Offset.Min(Cursor, Unfinished.First);

    internal void Apply(ShareUpdate update)
    {
        Unfinished.Remove(Offset.Zero, update.StartOffset);
        Cursor = Offset.Max(Cursor, update.StartOffset);
        foreach (var change in update.Changes)
        {
            // The leader has locked the skipped records, or their outcome was lost. A new leader must deliver them.
            if (change.First > Cursor)
                Unfinished.Add(new ShareRange(Cursor, change.First));
            Cursor = Offset.Max(Cursor, change.End);
            Unfinished.Remove(change.First, change.End);
            if (change.Status != DeliveryStatus.Finished)
                Unfinished.Add(change);
        }
    }

    /// <summary>Forgets all outcomes at and above an offset.</summary>
    internal void Truncate(Offset end)
    {
        Unfinished.Remove(end, RangeMap.Unbounded);
        Cursor = Offset.Min(Cursor, end);
    }

    /// <summary>Returns the update that recreates this state.</summary>
    internal ShareUpdate ToUpdate(string groupId) =>
        Unfinished.Count == 0
            ? new(groupId, epoch, Cursor, [])
            : new(
                groupId,
                epoch,
                Unfinished.First,
                [new(Unfinished.First, Cursor) { Status = DeliveryStatus.Finished }, .. Unfinished.Ranges]
            );
}
