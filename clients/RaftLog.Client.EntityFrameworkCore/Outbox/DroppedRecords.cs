namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The records that a context has dropped from its open transaction, whose earlier statements they may describe.
/// Invariant: it commits only after a record of the same key was added again, or the application has decided.
/// </summary>
internal sealed class DroppedRecords
{
    private readonly List<(Row Row, Guid Transaction, bool IsDiscarded)> _records = [];

    internal void Add(Row row, Guid transaction, bool isDiscarded = false) =>
        _records.Add((row, transaction, isDiscarded));

    /// <summary>Repeated work may have another result, so the value is not compared.</summary>
    internal void OnAdded(Row row)
    {
        if (_records.FindIndex(each => OutboxTable.HaveSameKey(each.Row, row)) is >= 0 and var index)
            _records.RemoveAt(index);
    }

    /// <param name="hasUnsaved">True if the discard has other records, as in the next pass of a retry loop.</param>
    internal void OnDiscard(bool hasUnsaved) => _records.RemoveAll(each => !(hasUnsaved && each.IsDiscarded));

    internal void Clear() => _records.Clear();

    /// <exception cref="InvalidOperationException">The transaction has lost a record.</exception>
    internal void CheckCommit(Guid transaction)
    {
        if (_records.Find(each => each.Transaction == transaction).Row is { } row)
            throw new InvalidOperationException(
                $"The transaction would commit without a record for topic {OutboxTable.TopicOf(row)}, which was cleared or discarded with other work. Add and save it again, or call DiscardRecords() before Commit."
            );
    }
}
