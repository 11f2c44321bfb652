namespace RaftLog.Client;

/// <summary>What has become of a transaction.</summary>
public enum TransactionOutcome
{
    /// <summary>Nothing yet: the program has not ended it.</summary>
    Open,

    /// <summary>All of its records and offsets count.</summary>
    Committed,

    /// <summary>None of them counts, or ever will.</summary>
    Aborted,

    /// <summary>
    /// The program has asked for the commit, and the cluster has not said whether all counts or nothing. The producer goes on asking until it is told,
    /// refused or disposed.
    /// </summary>
    Unknown,
}
