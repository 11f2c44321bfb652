using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Executes an operator's unclean election: a partition that permanently lost its majority continues from one replica,
/// the survivor (ADR 0013). The metadata names the survivor and its term, and every broker applies that decision before
/// opening its replica. Methods block.
/// </summary>
/// <remarks>
/// A replica has applied the decision once its journal term reaches the survivor's term. Each step is therefore
/// idempotent, and after a crash the replica stays closed until the steps have been completed.
/// </remarks>
public sealed class UncleanRecovery
{
    private readonly ReplicaRegistry _registry;
    private readonly ReplicaStorage _storage;
    private readonly RollbackState _rollback;
    private readonly HighWatermarkCheckpoint _highWatermarks;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    internal UncleanRecovery(
        ReplicaRegistry registry,
        ReplicaStorage storage,
        RollbackState rollback,
        HighWatermarkCheckpoint highWatermarks,
        TimeProvider time,
        ILogger logger
    ) =>
        (_registry, _storage, _rollback, _highWatermarks, _time, _logger) = (
            registry,
            storage,
            rollback,
            highWatermarks,
            time,
            logger
        );

    /// <summary>
    /// True if the local replica has not applied the unclean election of <paramref name="term"/>, and so must not be
    /// opened.
    /// </summary>
    public bool IsOutdated(RaftGroupId id, Term term) =>
        _storage.Journal.TryGet(id, out var replica) && replica.Term < term;

    /// <summary>
    /// Describes the logs of the local replica and witness. Omits a closed replica whose log was deleted.
    /// </summary>
    /// <param name="name">The partition's name.</param>
    /// <param name="survivedIn">
    /// The term of the last unclean election, which a closed replica may not have applied yet.
    /// </param>
    public IReadOnlyList<ReplicaDescription> Describe(RaftGroupId id, TopicPartition name, Term survivedIn)
    {
        ReplicaDescription?[] found =
        [
            DescribeCopy(id, name, survivedIn) is { } copy ? WithQuarantined(copy, id, name) : null,
            _registry.FindWitness(id)?.DescribeAsync().GetAwaiter().GetResult(),
        ];
        return [.. found.OfType<ReplicaDescription>()];
    }

    /// <summary>Describes the end of the log that <see cref="Describe"/> offers; null if there is none.</summary>
    public LogTail? DescribeTail(RaftGroupId id, TopicPartition name, Term survivedIn)
    {
        using (_registry.ReplaceLock.EnterScope())
        {
            if (DescribeCopy(id, name, survivedIn) is not { IsCorrupt: false } copy)
                return null;
            var logs = new SurvivingLogs(_storage, id, name);
            var quarantined = logs.FindQuarantinedAheadOf(new(copy.LastTerm, copy.LastIndex));
            if (quarantined is null && _registry.FindPartition(id) is { } open)
                return WithCheckpoint(open.DescribeTailAsync().GetAwaiter().GetResult(), copy.LastTerm);
            var log = quarantined is null ? logs.OpenOwn(checkpoint: null) : logs.Reopen(quarantined);
            var tail = ReadTail(log);
            log.Discard();
            return WithCheckpoint(tail, log.LastTerm);
        }

        LogTail WithCheckpoint(LogTail tail, Term lastTerm) =>
            tail with
            {
                CommittedEnd = Offset.Max(tail.CommittedEnd, _highWatermarks.Find(id, lastTerm)),
            };
    }

    /// <summary>A refilling replica offers its quarantined log while that is ahead of the refilled part.</summary>
    private ReplicaDescription WithQuarantined(ReplicaDescription copy, RaftGroupId id, TopicPartition name)
    {
        using (_registry.ReplaceLock.EnterScope())
        {
            var logs = new SurvivingLogs(_storage, id, name);
            return !copy.IsCorrupt && logs.FindQuarantinedAheadOf(new(copy.LastTerm, copy.LastIndex)) is { } log
                ? copy with
                {
                    LastTerm = log.LastTerm,
                    LastIndex = log.LastIndex,
                    EndOffset = log.EndOffset,
                }
                : copy;
        }
    }

    private ReplicaDescription? DescribeCopy(RaftGroupId id, TopicPartition name, Term survivedIn)
    {
        if (_registry.FindPartition(id) is { } open)
        {
            var found = open.Replica.DescribeAsync().GetAwaiter().GetResult();
            return open.Replica.Closed.IsElectable ? found with { IsCorrupt = false, IsClosed = true } : found;
        }

        using (_registry.ReplaceLock.EnterScope())
        {
            if (!_storage.Journal.TryGet(id, out var replica) || ReplicaStorage.IsEmptied(replica))
                return null;
            var self = new Member(_storage.Directory.NodeId, replica.ReplicaUuid);

            // A closed replica that is not outdated is either being opened right now or failed to open.
            if (replica.Term >= survivedIn)
                return new ReplicaDescription(self) { IsCorrupt = true, Term = replica.Term };
            var log = new SurvivingLogs(_storage, id, name).OpenOwn(checkpoint: null);
            log.Discard();
            return new ReplicaDescription(self)
            {
                IsClosed = true,
                IsCorrupt = log.Corruption is not null,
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
    /// Makes the local replica the survivor: closes it and appends a configuration entry in <paramref name="term"/>
    /// with this replica as the only voter. When reopened, it elects itself under the normal rules.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="term">The survivor's term.</param>
    /// <param name="outcomes">The coordinators' markers for open transactions, by their first offsets.</param>
    /// <returns>False if this was already done or the replica is unknown.</returns>
    /// <exception cref="LogCorruptException">The log is corrupt, so another survivor must be chosen.</exception>
    /// <exception cref="StorageFailedException">A disk operation failed.</exception>
    public bool ContinueAsSoleVoter(
        RaftGroupId id,
        TopicPartition name,
        Term term,
        IReadOnlyDictionary<Offset, TransactionMarker>? outcomes = null
    )
    {
        using (_registry.ReplaceLock.EnterScope())
        {
            if (!_storage.Journal.TryGet(id, out var replica) || replica.Term >= term)
                return false;
            var checkpoint = _registry.Detach(id) is { } open ? open.Replica.Close() : _storage.CheckpointAtStartup(id);
            var log = new SurvivingLogs(_storage, id, name).OpenBest(checkpoint);
            if (log.Corruption is { } corruption)
            {
                log.Close();
                throw new LogCorruptException(corruption);
            }

            Log.GoesOnAlone(_logger, name, term, log.EndOffset);

            // Write the entry before saving the term. After a crash in between, the replica cannot start until this
            // method runs again.
            var alone = new SoleVoter(_storage.Directory.NodeId, replica, term);
            alone.WriteLog(
                log,
                _storage.Logs.Pool,
                _time.GetUtcNow(),
                markers: EndOpenTransactions(log, name, outcomes)
            );
            _storage.Journal.Save(id, alone.Journaled);
            return true;
        }
    }

    /// <summary>Closes the log if it cannot be read.</summary>
    private static LogTail ReadTail(PartitionLog log)
    {
        var state = new PartitionState(new ProducerLimits(long.MaxValue));
        try
        {
            new StateReplay(log, state).RestoreToLogEnd();
        }
        catch
        {
            log.Close();
            throw;
        }

        return LogTail.Of(state, log.FirstOffset, log.EndOffset);
    }

    /// <summary>
    /// No transaction may stay open. The lost entries may have ended it, and begun its producer's next, whose marker
    /// would then decide both.
    /// </summary>
    private List<TransactionMarker> EndOpenTransactions(
        PartitionLog log,
        TopicPartition name,
        IReadOnlyDictionary<Offset, TransactionMarker>? outcomes
    )
    {
        List<TransactionMarker> markers = [];
        foreach (var open in ReadTail(log).OpenTransactions)
        {
            var first = open.TransactionFirstOffset.GetValueOrDefault();
            if (
                outcomes is null
                || !outcomes.TryGetValue(first, out var marker)
                || marker.ProducerId != open.ProducerId
            )
            {
                marker = open.ForcedAbort(_time.GetUtcNow().ToUnixTimeMilliseconds());
                Log.ElectionAbortsTransactions(_logger, name, $"{open.ProducerId}", first);
            }

            markers.Add(marker);
        }

        return markers;
    }

    /// <summary>
    /// Applies an unclean election to a replica that is not the survivor, including an old disk of the survivor's
    /// broker. Closes the replica so that it neither votes nor serves, and quarantines its log once the survivor has
    /// become leader. Until then the log is kept, because it may be the best remaining copy if the survivor is also
    /// lost.
    /// </summary>
    /// <param name="name">The partition's name.</param>
    /// <param name="term">The survivor's term.</param>
    /// <param name="hasLeader">True if the survivor has become leader since the election.</param>
    /// <param name="isAssigned">
    /// True if this broker is assigned a replica. A new replica starts in the survivor's term.
    /// </param>
    public void Follow(RaftGroupId id, TopicPartition name, Term term, bool hasLeader, bool isAssigned)
    {
        using (_registry.ReplaceLock.EnterScope())
        {
            if (!_storage.Journal.TryGet(id, out var replica))
            {
                // A rollback may have erased this replica's journal record and acknowledged entries.
                var flags = _rollback.MayHaveLostReplicas ? ReplicaFlags.Suspect : ReplicaFlags.None;
                if (isAssigned)
                    _storage.Journal.Save(
                        id,
                        new JournaledReplica(term, NodeId.None, _storage.Directory.NodeUuid, flags)
                    );
                return;
            }

            if (replica.Term >= term)
                return;
            if (_registry.Detach(id) is { } open)
                open.Replica.Close();
            if (!hasLeader)
                return;
            if ((replica.Flags & ReplicaFlags.HasLog) != 0)
                Log.HistorySetAside(_logger, name);
            _storage.Quarantine(id, ReplicaFolders.Of(name, id));
            _storage.Journal.Save(id, ReplicaStorage.Emptied(replica, term));
        }
    }

    /// <summary>
    /// Quarantines the log of a state machine's replica that is not open, after a recovery from another broker (ADR
    /// 0030). The replica then opens empty and refilling, in <paramref name="term"/>. The changes are durable when the
    /// method returns.
    /// </summary>
    public void QuarantineStateMachine(RaftGroupId id, string folder, Term term)
    {
        using (_registry.ReplaceLock.EnterScope())
        {
            if (!_storage.Journal.TryGet(id, out var replica))
                return;
            _storage.Quarantine(id, folder);
            _storage.Journal.Save(id, ReplicaStorage.Emptied(replica, term));
            _storage.Journal.MakeDurable();
        }
    }

    /// <summary>
    /// Quarantines the replica and the witness of a partition that the metadata does not list, and removes both from
    /// the state journal. The replica and the witness must not be open.
    /// </summary>
    /// <returns>True when the replica had a log.</returns>
    public bool QuarantineUnknown(RaftGroupId id, TopicPartition name)
    {
        using (_registry.ReplaceLock.EnterScope())
        {
            var hasLog = _storage.Journal.TryGet(id, out var replica) && (replica.Flags & ReplicaFlags.HasLog) != 0;
            _storage.Quarantine(id, ReplicaFolders.Of(name, id));
            _storage.Quarantine(id.ForWitness, ReplicaFolders.OfWitness(name, id));
            _storage.Journal.Delete(id);
            _storage.Journal.Delete(id.ForWitness);
            return hasLog;
        }
    }

    /// <summary>The folders of a topic's replicas on this broker, open or not; none after an I/O error.</summary>
    public IReadOnlyList<string> ListFolders(Guid topicId)
    {
        try
        {
            return
            [
                .. _storage
                    .Directory.Disk.ListDirectories("")
                    .Where(folder => folder.EndsWith($".{topicId.ToKafkaString()}", StringComparison.Ordinal)),
            ];
        }
        catch (DiskException)
        {
            return [];
        }
    }
}
