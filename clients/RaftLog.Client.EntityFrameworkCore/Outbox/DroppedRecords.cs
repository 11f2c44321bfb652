namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The records that a context has dropped from its open transaction, whose earlier statements they may describe.
/// Invariant: it commits only after a record of the same key was added again, or the application has decided.
/// </summary>
internal sealed class DroppedRecords
{
    private readonly List<(Row Row, Guid Transaction)> _records = [];

    internal void Add(Row row, Guid transaction) => _records.Add((row, transaction));

    /// <summary>Repeated work may have another result, so the value is not compared.</summary>
    internal void OnAdded(Row row)
    {
        if (_records.FindIndex(each => OutboxTable.HaveSameKey(each.Row, row)) is >= 0 and var index)
            _records.RemoveAt(index);
    }

    internal void Clear() => _records.Clear();

    /// <exception cref="InvalidOperationException">The transaction has lost a record.</exception>
    internal void CheckCommit(Guid transaction)
    {
        if (_records.Find(each => each.Transaction == transaction).Row is { } row)
            throw new InvalidOperationException(
                $"The transaction would commit without a record for topic {OutboxTable.TopicOf(row)}, which ChangeTracker.Clear() has dropped. Add and save it again, or call DiscardRecords() before Commit."
            );
    }
}
