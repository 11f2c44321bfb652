using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Partitions whose majority is lost for good, and which go on from one replica because a person decided so (ADR 0013). The metadata say which one, and from
/// which term on; every broker follows that before it opens its replica. Members block.
/// </summary>
/// <remarks>
/// A replica has followed once the term in the journal has reached the survivor's. So each step may be repeated, and a crash between any two leaves a
/// replica that is not opened before it has followed.
/// </remarks>
public sealed class Survivors
{
    private readonly ReplicationHost _host;
    private readonly ReplicationEnvironment _environment;
    private readonly Lock _replaceLock;
    private readonly ILogger _logger;

    internal Survivors(ReplicationHost host, ReplicationEnvironment environment, Lock replaceLock, ILogger logger) =>
        (_host, _environment, _replaceLock, _logger) = (host, environment, replaceLock, logger);

    /// <summary>True when this broker's replica has not followed the survivor of <paramref name="term"/> yet: it must not be opened.</summary>
    public bool IsOutdated(RaftGroupId id, Term term) => _environment.Journal.TryGet(id, out var replica) && replica.Term < term;

    /// <summary>What this broker's copy and its witness have in their logs; nothing of what was emptied and is not open.</summary>
    /// <param name="id">The partition.</param>
    /// <param name="name">Its name.</param>
    /// <param name="survivedIn">The term of the last survivor, whom a closed replica may still have to follow.</param>
    public IReadOnlyList<ReplicaDescription> Describe(RaftGroupId id, TopicPartition name, Term survivedIn)
    {
        ReplicaDescription?[] found = [DescribeCopy(id, name, survivedIn), _host.FindWitness(id)?.Members.DescribeLogAsync().GetAwaiter().GetResult()];
        return [.. found.OfType<ReplicaDescription>()];
    }

    private ReplicaDescription? DescribeCopy(RaftGroupId id, TopicPartition name, Term survivedIn)
    {
        if (_host.TryGet(id, out var open)) return open.Replica.Members.DescribeLogAsync().GetAwaiter().GetResult();
        lock (_replaceLock)
        {
            if (!_environment.Journal.TryGet(id, out var replica) || ExcludedReplicas.IsEmptied(replica)) return null;
            var self = new Member(_environment.Directory.NodeId, replica.ReplicaUuid);

            // Others may be opened at this moment, or could not be.
            if (replica.Term >= survivedIn) return new ReplicaDescription(self) { IsDamaged = true, Term = replica.Term };
            var log = OpenLog(id, name, checkpoint: null);
            log.Close();
            return new ReplicaDescription(self)
            {
                IsClosed = true,
                IsDamaged = log.Damage is not null,
                IsSuspect = (replica.Flags & ReplicaFlags.Suspect) != 0,
                IsRefilling = (replica.Flags & ReplicaFlags.Refilling) != 0,
                Term = replica.Term,
                LastTerm = log.LastTerm,
                LastIndex = log.LastIndex,
                EndOffset = log.EndOffset,
            };
        }
    }

    /// <summary>
    /// This broker's replica is the survivor: closes it, and makes it the only voter by an entry of <paramref name="term"/> at the end of its log. Opened
    /// again, it elects itself by the ordinary rules.
    /// </summary>
    /// <returns>False when that was done before.</returns>
    /// <exception cref="LogCorruptException">The log is damaged. Another replica has to go on.</exception>
    /// <exception cref="StorageFailedException">The disk refused it.</exception>
    public bool GoOnAlone(RaftGroupId id, TopicPartition name, Term term)
    {
        lock (_replaceLock)
        {
            if (!_environment.Journal.TryGet(id, out var replica) || replica.Term >= term) return false;
            var checkpoint = _host.TakeOut(id) is { } open ? open.Replica.Close()
                : _environment.Checkpoints.TryGetValue(id, out var known) ? known
                : default(LogCheckpoint?);
            var log = OpenLog(id, name, checkpoint);
            if (log.Damage is { } damage)
            {
                log.Close();
                throw new LogCorruptException(damage);
            }

            Log.GoesOnAlone(_logger, name, term, log.EndOffset);

            // The entry comes before the term is on record. After a crash in between the replica refuses to start until it gets here again.
            var alone = new SoleVoter(_environment.Directory.NodeId, replica, term);
            alone.WriteLog(log, _environment.Payloads, _environment.Time.GetUtcNow());
            _environment.Journal.Save(id, alone.Journaled);
            return true;
        }
    }

    /// <summary>
    /// Another broker's replica is the survivor, or what is here is an old disk of the survivor's own broker: closes this one, which must neither vote nor
    /// serve any more, and sets its log aside once the survivor leads. Until then it stays as it is. Should the survivor be lost too, this log may be the
    /// next best.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="name">Its name.</param>
    /// <param name="term">The survivor's.</param>
    /// <param name="isLed">Whether the survivor has led since.</param>
    /// <param name="isWanted">Whether this broker is to have a replica: one that was never here begins in the survivor's term.</param>
    public void Follow(RaftGroupId id, TopicPartition name, Term term, bool isLed, bool isWanted)
    {
        lock (_replaceLock)
        {
            if (!_environment.Journal.TryGet(id, out var replica))
            {
                // One that is not on record may have been forgotten, with all that it acknowledged.
                var flags = _host.Doubt.IsForgetful ? ReplicaFlags.Suspect : ReplicaFlags.None;
                if (isWanted) _environment.Journal.Save(id, new JournaledReplica(term, NodeId.None, _environment.Directory.NodeUuid, flags));
                return;
            }

            if (replica.Term >= term) return;
            if (_host.TakeOut(id) is { } open) open.Replica.Close();
            if (!isLed) return;
            if ((replica.Flags & ReplicaFlags.HasLog) != 0) Log.HistorySetAside(_logger, name);
            Quarantine(id, ReplicaFolders.Of(name, id));
            _environment.Journal.Save(id, ExcludedReplicas.Emptied(replica, term));
        }
    }

    /// <summary>
    /// Quarantines the log of a state machine's replica that is not open, after a recovery from another broker (ADR 0030). The replica then opens empty and
    /// refilling, in <paramref name="term"/>. Durable on return.
    /// </summary>
    public void QuarantineStateGroup(RaftGroupId id, string folder, Term term)
    {
        lock (_replaceLock)
        {
            if (!_environment.Journal.TryGet(id, out var replica)) return;
            Quarantine(id, folder);
            _environment.Journal.Save(id, ExcludedReplicas.Emptied(replica, term));
            _environment.Journal.MakeDurable();
        }
    }

    /// <summary>Quarantines the replica and the witness of a partition that the metadata does not list, and removes both from the state journal. Neither is open.</summary>
    /// <returns>True when the replica had a log.</returns>
    public bool QuarantineUnknown(RaftGroupId id, TopicPartition name)
    {
        lock (_replaceLock)
        {
            var hasLog = _environment.Journal.TryGet(id, out var replica) && (replica.Flags & ReplicaFlags.HasLog) != 0;
            Quarantine(id, ReplicaFolders.Of(name, id));
            Quarantine(id.ForWitness, ReplicaFolders.OfWitness(name, id));
            _environment.Journal.Delete(id);
            _environment.Journal.Delete(id.ForWitness);
            return hasLog;
        }
    }

    /// <summary>The folders of a topic's replicas on this broker, open or not; none after an I/O error.</summary>
    public IReadOnlyList<string> ListFolders(Guid topicId)
    {
        try
        {
            return [.. _environment.Directory.Disk.ListDirectories("").Where(folder => folder.EndsWith($".{topicId.ToKafkaString()}", StringComparison.Ordinal))];
        }
        catch (DiskException)
        {
            return [];
        }
    }

    private void Quarantine(RaftGroupId key, string folder)
    {
        _environment.Checkpoint?.Forget(key, LogIndex.Zero);
        _environment.Directory.Quarantine(folder);
    }

    private PartitionLog OpenLog(RaftGroupId id, TopicPartition name, LogCheckpoint? checkpoint) => PartitionLog.Open(
        _environment.Directory.Disk, ReplicaFolders.Of(name, id), id, new LogOptions(), checkpoint, ReplicaRecovery.ServicesOf(_environment)).Log;
}
