namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The reason that a context no longer has a record that is not known to be committed.</summary>
internal enum RecordLoss
{
    /// <summary>The change tracker was cleared, or the record's save was rolled back.</summary>
    Dropped,

    /// <summary>The application has called <c>DiscardRecords</c>.</summary>
    Discarded,

    /// <summary>The record was saved in a transaction of <c>UseTransaction</c>, whose end no event reports.</summary>
    OutcomeUnknown,
}
