namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>A record in <see cref="PendingRecords"/>.</summary>
internal sealed class PendingRecord(Row row)
{
    internal Row Row => row;

    /// <summary>The transaction in which the application has added the record; null for none.</summary>
    internal object? Transaction { get; set; }

    /// <summary>The changes of the record's saves, oldest first.</summary>
    internal List<ChangeSet> Saves { get; } = [];

    /// <summary>True if a hook or an interceptor has added the record during a save.</summary>
    internal bool IsCollected { get; set; }

    internal bool PrecedesTransaction { get; set; }

    internal bool PrecedesSavepoint { get; set; }

    internal bool FollowsSavepoint { get; init; }

    internal bool IsRolledBack { get; set; }

    internal bool IsAttempted { get; set; }

    /// <summary>True after a successful save. One that does not accept its changes leaves the row tracked.</summary>
    internal bool IsStored { get; set; }

    /// <summary>The transaction of the successful save, if this context can observe its commit.</summary>
    internal object? StoredIn { get; set; }

    internal void Confirm(object? transaction) =>
        (Transaction, IsAttempted, IsRolledBack, IsStored) = (transaction, false, false, false);
}
