using System.Collections.Immutable;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>Notes the entities that the application withdraws, and those that a save's interceptors add.</summary>
internal sealed class EntityWatcher(PendingRecords pending)
{
    private EntityValues? _beforeWithdrawal;

    /// <summary>The save's detections of changes. The first finds the application's additions to navigations.</summary>
    private (int Begun, int Ended) _detections;

    /// <summary>The entities that the interceptors of the last save have added.</summary>
    internal ImmutableHashSet<object> Incidental { get; private set; } = ChangeSet.NoEntities;

    /// <summary>Subscribes again, because a pool removes the handlers.</summary>
    internal void BeginSave(ChangeTracker tracker)
    {
        (Incidental, _detections) = (ChangeSet.NoEntities, default);
        tracker.DetectingAllChanges -= OnDetecting;
        tracker.DetectingAllChanges += OnDetecting;
        tracker.DetectedAllChanges -= OnDetected;
        tracker.DetectedAllChanges += OnDetected;
        tracker.StateChanging -= OnStateChanging;
        tracker.StateChanging += OnStateChanging;
        tracker.StateChanged -= OnStateChanged;
        tracker.StateChanged += OnStateChanged;
        tracker.Tracked -= OnTracked;
        tracker.Tracked += OnTracked;
    }

    private static bool IsChange(EntityState state) => state is not (EntityState.Unchanged or EntityState.Detached);

    private void OnDetecting(object? sender, DetectChangesEventArgs e) => _detections.Begun++;

    private void OnDetected(object? sender, DetectedChangesEventArgs e) => _detections.Ended++;

    private void OnTracked(object? sender, EntityTrackedEventArgs e)
    {
        if (!pending.IsInSave || _detections is (1, 0))
            return;

        // A child of another entity is work, and may have events of its own.
        var type = e.Entry.Metadata;
        if (
            e.Entry.State == EntityState.Added
            && type.Name != OutboxTable.Name
            && !type.GetForeignKeys().Any(static each => each.PrincipalToDependent is not null)
        )
            Incidental = Incidental.Add(e.Entry.Entity);
    }

    private void OnStateChanging(object? sender, EntityStateChangingEventArgs e) =>
        _beforeWithdrawal =
            IsChange(e.OldState)
            && !IsChange(e.NewState)
            && !EntityHistory.Of(e.Entry.Entity).IsEmpty
            && !pending.IsWriting
            && !(pending.IsInSave && e.OldState == EntityState.Deleted) // a soft delete
                ? new(e.Entry)
                : null;

    private void OnStateChanged(object? sender, EntityStateChangedEventArgs e)
    {
        if (_beforeWithdrawal is not { } before || before.Entry.Entity != e.Entry.Entity)
            return;
        _beforeWithdrawal = null;
        foreach (var save in EntityHistory.Of(e.Entry.Entity))
            save.OnWithdrawn(e.Entry, before);
    }
}
