namespace RaftLog.Client;

/// <summary>Which records of transactions are read. It makes no difference in a topic without transactions.</summary>
public enum Isolation
{
    /// <summary>Those that are committed. A partition ends where its oldest open transaction begins, so what was written after that waits, too.</summary>
    ReadCommitted,

    /// <summary>All, as soon as they are written: also those of transactions that are open, or aborted.</summary>
    ReadUncommitted,
}
