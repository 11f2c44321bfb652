using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Replicas;

/// <summary>The entries of one replica that wait for the disk. For the pump only, unless a member says otherwise.</summary>
internal sealed class WriteBacklog(RaftReplica replica, ReplicationServices services)
{
    private volatile DiskException? _stallCause;

    /// <summary>The error that stalls the log; null while it accepts writes. Any thread.</summary>
    internal DiskException? StallCause => _stallCause;

    /// <summary>Records and logs the start of a stall, or with null its end.</summary>
    internal void SetStallCause(DiskException? cause)
    {
        _stallCause = cause;
        if (cause is null) Log.WritesResumed(services.Logger, replica.Name);
        else if (cause.Failure == DiskFailure.Full) Log.DiskFull(services.Logger, replica.Name);
        else Log.OutOfResources(services.Logger, replica.Name, cause.Message);
    }

    /// <summary>Retries the stalled writes, if any. Any thread.</summary>
    internal void Retry()
    {
        if (_stallCause is not null) replica.Store.RetryAfterDiskFull();
    }
}
