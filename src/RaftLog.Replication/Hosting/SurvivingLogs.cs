using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// The logs of one partition on this broker that an unclean election can choose: the replica's own log and, until its
/// refill has finished, the logs in quarantine. Methods block.
/// </summary>
internal sealed class SurvivingLogs(ReplicaStorage storage, RaftGroupId id, TopicPartition name)
{
    private readonly string _folder = ReplicaFolders.Of(name, id);

    /// <summary>Opens the replica's own log, which must be closed.</summary>
    internal PartitionLog OpenOwn(LogCheckpoint? checkpoint) => Open(_folder, checkpoint);

    /// <summary>
    /// Returns the most up-to-date quarantined log, closed, if it is ahead of a position; otherwise null.
    /// </summary>
    internal PartitionLog? FindQuarantinedAheadOf(LogPosition position)
    {
        if (!storage.Journal.TryGet(id, out var replica) || (replica.Flags & ReplicaFlags.Refilling) == 0)
            return null;
        PartitionLog? best = null;
        foreach (var folder in storage.Directory.ListQuarantined(_folder))
        {
            var log = Open(folder, checkpoint: null);
            log.Discard();
            if (log.Corruption is null && !position.Reaches(EndOf(log)))
                (best, position) = (log, EndOf(log));
        }

        return best;
    }

    /// <summary>Opens a result of <see cref="FindQuarantinedAheadOf"/> where it is.</summary>
    internal PartitionLog Reopen(PartitionLog quarantined) => Open(quarantined.Directory, checkpoint: null);

    /// <summary>
    /// Opens the most up-to-date log, in the replica's folder. A crash at any point leaves the same log to choose.
    /// </summary>
    internal PartitionLog OpenBest(LogCheckpoint? checkpoint)
    {
        var own = OpenOwn(checkpoint);
        if (FindQuarantinedAheadOf(own.Corruption is null ? EndOf(own) : default) is not { } better)
            return own;
        own.Discard();
        storage.ForgetCheckpoint(id);
        storage.Directory.RestoreQuarantined(better.Directory, _folder);
        return OpenOwn(checkpoint: null);
    }

    private static LogPosition EndOf(PartitionLog log) => new(log.LastTerm, log.LastIndex);

    /// <summary>
    /// Skips corrupt ranges, as a running replica does. A membership that they hide does not matter, because the
    /// election replaces it.
    /// </summary>
    private PartitionLog Open(string folder, LogCheckpoint? checkpoint)
    {
        var log = storage.OpenLog(id, folder, new LogOptions(), checkpoint).Log;
        if (log.Corruption is null)
            return log;
        log.Close();
        return storage.OpenLog(id, folder, new LogOptions(), checkpoint, CorruptionTolerance.KeepTail).Log;
    }
}
