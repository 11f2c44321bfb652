namespace RaftLog.Client.Producing;

internal enum BatchAttemptOutcome
{
    Written,

    /// <summary>The batch was not written and can be retried.</summary>
    Retriable,

    /// <summary>The batch may or may not have been written.</summary>
    Unknown,

    /// <summary>The partition lacks the preceding sequence numbers.</summary>
    OutOfOrder,

    /// <summary>The batch was rejected permanently.</summary>
    Rejected,
}
