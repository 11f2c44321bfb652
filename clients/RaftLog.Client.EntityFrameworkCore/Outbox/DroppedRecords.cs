namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The records of one context that were dropped or rolled back, while their work may still commit (ADR 0045).
/// Invariant: that work commits only after the same record was added again, or the application has decided.
/// </summary>
internal sealed class DroppedRecords
{
    private readonly List<(Row Row, List<ChangeSet> Saves, Guid? Transaction)> _records = [];

    private bool _hasRejectedSave;

    internal bool IsEmpty => _records.Count == 0;

    /// <param name="row">The record.</param>
    /// <param name="saves">The saves whose entities may have raised it as an event.</param>
    /// <param name="transaction">The open transaction whose earlier statements it may describe.</param>
    internal void Add(Row row, List<ChangeSet> saves, Guid? transaction)
    {
        if (saves.Count > 0 || transaction is not null)
            _records.Add((row, saves, transaction));
    }

    /// <summary>Repeated work may have another result, so a transaction needs only a record of the same key.</summary>
    internal void OnAdded(Row row)
    {
        if (_records.FindIndex(each => OutboxTable.HaveSameContent(each.Row, row)) is >= 0 and var index)
            _records.RemoveAt(index);
        else if (
            _records.FindIndex(each => each.Transaction is not null && OutboxTable.HaveSameKey(each.Row, row))
            is >= 0
                and var repeated
        )
            _records[repeated] = _records[repeated] with { Transaction = null };
    }

    internal void Clear()
    {
        _records.Clear();
        _hasRejectedSave = false;
    }

    /// <summary>Gives the records up only if the application has been told about them.</summary>
    internal void Keep()
    {
        if (_hasRejectedSave)
            Clear();
    }

    /// <summary>Lets the open transaction commit without the records.</summary>
    internal void Discard()
    {
        _records.RemoveAll(static each => each.Saves.Count == 0);
        for (var i = 0; i < _records.Count; i++)
            _records[i] = _records[i] with { Transaction = null };
    }

    /// <exception cref="InvalidOperationException">The save repeats an entity without its events.</exception>
    internal void CheckSave(DbContext context)
    {
        if (_records.Count == 0)
            return;
        var changed = ChangeSet.StatesOf(context);
        var saves = _records.SelectMany(static each => each.Saves, static (each, save) => (each.Row, Save: save));
        foreach (var (row, save) in saves.DistinctBy(static each => each.Save))
        {
            if (save.FindRepeated(changed) is not { } entity)
                continue;
            _hasRejectedSave = true;
            throw new InvalidOperationException(
                $"A {entity.GetType().Name} would be saved without a record for topic {OutboxTable.TopicOf(row)}, which an earlier save of it had, and which was dropped or rolled back. Call ChangeTracker.Clear(), and repeat all the work with new entities. If it needs no such record, call KeepRecords() now."
            );
        }
    }

    /// <exception cref="InvalidOperationException">The transaction has lost a record.</exception>
    internal void CheckCommit(Guid transaction)
    {
        if (_records.Find(each => each.Transaction == transaction).Row is { } row)
            throw new InvalidOperationException(
                $"The transaction would commit without a record for topic {OutboxTable.TopicOf(row)}, which ChangeTracker.Clear() has dropped. Add and save it again, or call DiscardRecords() before Commit."
            );
    }
}
