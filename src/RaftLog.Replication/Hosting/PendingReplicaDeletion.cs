using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Hosting;

/// <summary>A local replica of a deleted partition that has yet to be stopped and have its files removed.</summary>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "CloseFiles disposes the event, and runs for every deleted replica."
)]
internal sealed class PendingReplicaDeletion(RaftGroupId id, string directory, RaftReplica? replica, bool isKept)
{
    private readonly ManualResetEventSlim _stopped = new(replica is null);
    private bool _isClosed;

    internal RaftGroupId Id => id;

    internal string Directory => directory;

    /// <summary>True if the log moves to the quarantine instead of the trash.</summary>
    internal bool IsKept => isKept;

    /// <summary>True once a deletion failure has been logged.</summary>
    internal bool IsReported { get; set; }

    /// <summary>Stops the replica on its pump, which may run on this thread.</summary>
    internal void StopReplica() => replica?.BeginClose(_stopped, savesState: false);

    /// <summary>Waits for the pump to stop appending, then closes the files. Idempotent.</summary>
    internal void CloseFiles()
    {
        if (_isClosed)
            return;
        _stopped.Wait();
        if (isKept)
            replica?.Store.Close();
        else
            replica?.Store.Discard();
        _stopped.Dispose();
        _isClosed = true;
    }
}
