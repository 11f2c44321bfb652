namespace RaftLog.Client.Consuming.Scheduling;

/// <summary>The state of a <see cref="ScheduledRecord"/>.</summary>
internal enum RecordState
{
    /// <summary>The record has not started.</summary>
    Queued,

    /// <summary>The record occupies a worker.</summary>
    Running,

    /// <summary>The record waits for a retry, without a worker.</summary>
    Suspended,

    /// <summary>The record's retry is due, and waits for a worker.</summary>
    Resumed,

    /// <summary>The record has finished, or was abandoned or dropped.</summary>
    Removed,
}
