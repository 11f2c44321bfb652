namespace RaftLog.Client.Producing;

/// <summary>The outcome of one attempt to produce a batch.</summary>
internal enum BatchAttemptOutcome
{
    /// <summary>The batch was written.</summary>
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
