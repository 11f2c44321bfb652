using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>
/// Opens a replica and brings its log, hard state and state machine to a consistent point. A replica without a journal
/// record is new and empty. A replica with a record but a missing log is treated as corrupt, never as new.
/// </summary>
/// <remarks>
/// This class collects the facts and takes the steps. <see cref="RecoveryTable"/> makes every decision. An instance
/// opens its replica once.
/// </remarks>
internal sealed class ReplicaRecovery(
    ReplicaStorage storage,
    RaftGroupId key,
    string directory,
    IReadOnlyList<Member> voters,
    LogOptions options,
    IReplicatedState state,
    RecoveryHints hints,
    ILogger logger
)
{
    private const string HiddenChangeAdvice =
        ". This may hide a leader or membership change, so the replica waits for another replica's copy. If none has one, run 'raftlog partition elect-leader --unclean'";

    private readonly List<LogCorruption> _skippedRanges = [];
    private readonly RaftConfiguration _initial = RaftConfiguration.Create(voters);

    /// <summary>Read once, because a step that forgets the checkpoint still needs it to find the lost tail.</summary>
    private readonly LogCheckpoint? _checkpoint = storage.CheckpointAtStartup(key);
    private JournaledReplica _replica;
    private ReplicaFlags _persistedFlags;

    private bool IsWitness => key.IsForWitness;

    private string Name => ReplicaFolders.NameOf(directory);

    internal RecoveredReplica Open()
    {
        var isPersisted = LoadJournalRecord();
        var recovered = OpenLog(CorruptionTolerance.None);
        if (hints.Corruption is { } found)
            recovered.Log.MarkCorrupt(found);
        var attempt = new Attempt(RecoveryStage.Strict, recovered, TryRestoreState(recovered));
        var firstCorruption = recovered.Log.Corruption;
        while (true)
        {
            var self = new Member(storage.Directory.NodeId, _replica.ReplicaUuid);
            var members = new RecoveredMembers(attempt.Recovered, _initial, hints.Reported, self);
            var decision = RecoveryTable.Decide(CollectFacts(attempt, members));
            if (decision.IsFinal)
                return Finish(decision, attempt, members, isPersisted);
            attempt = Take(decision.Step, attempt, firstCorruption!); // An intact log needs no step.
        }
    }

    private RecoveryFacts CollectFacts(Attempt attempt, RecoveredMembers members) =>
        new()
        {
            Stage = attempt.Stage,
            Fault = attempt.Log.Corruption switch
            {
                null => LogFault.None,
                { Kind: CorruptionKind.Missing, NextIndex.Value: > 0 } => LogFault.LostTail,
                { Kind: CorruptionKind.UnreadableEnd } => LogFault.ReadError,
                { Kind: CorruptionKind.ForeignGroup } => LogFault.ForeignFiles,
                { Kind: CorruptionKind.UnsupportedFormat } => LogFault.LaterFormat,
                _ => LogFault.Corrupt,
            },
            Membership = members.Latest,
            MayHideTerm = attempt.Recovered.RangeHidingTerm is not null,
            Peers = members.Peers,
            Source = hints.Source,
            IsWitness = IsWitness,
            NeedsEveryEntry = !state.MayLackEntries,
            HasSegments = attempt.Recovered.HasSegments,
            IsRepairable =
                attempt.Log is { Corruption: { } fault, Repairer.IsAvailable: true } && RangeRepair.Handles(fault),
            HasDiscardedTail = attempt.Recovered.HasDiscardedTail,
            IsStoppedForRefill = hints.Corruption is not null,
            IsMarkedSuspect = (_replica.Flags & ReplicaFlags.Suspect) != 0,
            IsMarkedRefilling = (_replica.Flags & ReplicaFlags.Refilling) != 0,
            AcksFromMemory = (_replica.Flags & ReplicaFlags.MemoryDurability) != 0,
            HasOtherVoters = members.HasOtherVoters,
            LacksReportedVoter = members.LacksReportedVoter,
        };

    /// <param name="step">A step that does not end the recovery.</param>
    /// <param name="attempt">The log so far.</param>
    /// <param name="corruption">The corruption that the first attempt has found.</param>
    private Attempt Take(RecoveryStep step, Attempt attempt, LogCorruption corruption)
    {
        var recovered = attempt.Recovered;
        switch (step)
        {
            case RecoveryStep.SkipRanges:
                attempt.Log.Close();
                return Reopen(RecoveryStage.RangesSkipped, CorruptionTolerance.KeepTail, corruption);
            case RecoveryStep.DiscardTail:
                // The checkpoint is the only evidence of the lost tail, so the suspect flag must be durable first.
                PersistSuspectFlag();
                storage.ForgetCheckpoint(key);
                return Reopen(RecoveryStage.TailGivenUp, CorruptionTolerance.DiscardTail, corruption);
            case RecoveryStep.ContinueAfterLostTail:
                // A repair restores the tail only up to the checkpoint. Later entries may have been acknowledged.
                if (!state.MayLackEntries)
                    PersistSuspectFlag();
                return Reopen(RecoveryStage.TailGivenUp, CorruptionTolerance.ContinueAfterLostTail, corruption);
            case RecoveryStep.Replay:
                _skippedRanges.AddRange(recovered.SkippedRanges);
                return new(RecoveryStage.Settled, recovered, TryRestoreState(recovered));
            case RecoveryStep.CloseForRepair:
                // Repair the range that keeps the log closed first. Other corruption may need a leader.
                var hiding = recovered.RangeHidingTerm
                    ?? recovered.SkippedRanges.FirstOrDefault(static range => range.MayHideConfiguration)
                    ?? corruption;
                attempt.Log.Repairer.CloseLog(
                    state.MayLackEntries ? hiding with { Problem = hiding.Problem + HiddenChangeAdvice } : corruption
                );
                return attempt with { Stage = RecoveryStage.Settled };
            case RecoveryStep.CloseForReadError:
                attempt.Log.Repairer.CloseLog(recovered.UnreadableConfiguration!); // The step implies one.
                return attempt with { Stage = RecoveryStage.Settled };
            case RecoveryStep.Refill:
                _skippedRanges.Clear();
                var empty = ReplaceWithEmpty(attempt.Log, keepsCopy: !IsWitness);
                return new(RecoveryStage.Emptied, empty, new StateReplay(empty.Log, state));
            default:
                throw new ArgumentOutOfRangeException(nameof(step));
        }
    }

    private Attempt Reopen(RecoveryStage stage, CorruptionTolerance tolerance, LogCorruption corruption)
    {
        var recovered = OpenLog(tolerance);
        if (recovered.HasDiscardedTail)
            Log.EndLost(logger, Name, corruption.ToString());
        if (recovered.Log.Corruption is not null)
            recovered.Log.Discard();
        return new(stage, recovered, new StateReplay(recovered.Log, state));
    }

    /// <exception cref="StorageFailedException">The decision is to try again later.</exception>
    private RecoveredReplica Finish(
        RecoveryDecision decision,
        Attempt attempt,
        RecoveredMembers members,
        bool isPersisted
    )
    {
        var (log, corruption) = (attempt.Log, attempt.Log.Corruption);
        if (decision.Step == RecoveryStep.Retry)
        {
            log.Close();
            throw new StorageFailedException(corruption!.Path, corruption.Problem); // Only an unusable log is retried.
        }

        if (decision.Step == RecoveryStep.AwaitMetadata)
        {
            log.Discard();
            throw new StorageFailedException(
                directory,
                "corruption may hide a membership change, so the replica opens once this broker has reached the controller"
            );
        }

        if (IsLogAheadOfJournal(log))
            (_replica, isPersisted) = (_replica with { Term = log.LastTerm, Vote = NodeId.None }, false);
        if (corruption is not null)
            Log.ReplicaDamaged(logger, Name, corruption.ToString());
        var restored = new RestoredState
        {
            HardState = new HardState(_replica.Term, _replica.Vote, _replica.ReplicaUuid),
            Configuration = members.AtLogStart,
            LaterConfigurations = members.Later,
            AckableIndex = log.LastIndex,
            CommitIndex = log.FirstIndex - 1,
            IsSuspect = decision.IsSuspect,
            IsRefilling = decision.IsRefilling,
            MissedConfiguration = decision.HasMissedConfiguration
                ? hints.Reported?.Index ?? new LogIndex(long.MaxValue)
                : null,
            ElectionFloor = hints.ElectionFloor,
        };
        return new RecoveredReplica(log, restored, _persistedFlags, IsCorrupt: corruption is not null)
        {
            Initial = _initial,
            IsPersisted = isPersisted,
            Replay = attempt.Replay,
            SkippedRanges = _skippedRanges,
            IsElectable = decision.IsElectable,
            AwaitsLeader = decision.Step == RecoveryStep.AwaitLeader,
            AwaitsRepair = decision.AwaitsRepair,
            Hints = hints,
        };
    }

    /// <summary>Reads or creates the record. Returns false if its term and vote may not be durable yet.</summary>
    private bool LoadJournalRecord()
    {
        var isKnown = storage.Journal.TryGet(key, out _replica);
        if (!isKnown)
        {
            var flags =
                (options.SyncMode == SyncMode.Memory ? ReplicaFlags.MemoryDurability : ReplicaFlags.None)
                | (hints.MarksNewAsSuspect ? ReplicaFlags.Suspect : ReplicaFlags.None);
            var uuid = IsWitness ? WitnessId.Of(storage.Directory.NodeUuid) : storage.Directory.NodeUuid;
            _replica = new JournaledReplica(Term.Zero, NodeId.None, uuid, flags);
            storage.Journal.Save(key, _replica);
            PrepareFolder();
        }

        // A replica that was recently open in this process, or was reassigned away, may have a vote that is not durable
        // yet.
        var mayHavePendingSaves =
            isKnown
            && (
                hints.Failed is not null
                || hints.Corruption is not null
                || (_replica.Flags & ReplicaFlags.Refilling) != 0
            );
        var isPersisted = !mayHavePendingSaves || storage.Journal.IsFullySynced;
        _persistedFlags = _replica.Flags;
        if (
            (_replica.Flags & ReplicaFlags.MemoryDurability) != 0
            && (hints.Failed is { Failure: not null } || ReadOnlyLog.HasFailedSync(storage.Directory.Disk, directory))
        )
        {
            _replica = _replica with { Flags = _replica.Flags | ReplicaFlags.Suspect };

            // Opening the log clears the failed-fsync marker, so persist the suspect flag first. A running broker does
            // not wait for a stalled journal.
            if (hints.Failed is null || storage.Journal.IsFullySynced)
                PersistSuspectFlag();
        }

        return isPersisted;
    }

    private RecoveredLog OpenLog(CorruptionTolerance tolerance)
    {
        var log = PartitionLog.Open(
            storage.Directory.Disk,
            directory,
            key,
            options,
            LastSynced(),
            storage.Logs with
            {
                BeforeTruncatingCorruptTail = BeforeTruncatingCorruptTail,
            },
            hasFailed: hints.Failed is { Failure: not null },
            tolerance
        );
        if (log.Outcome == RecoveryOutcome.TornTail)
            Log.TornTail(logger, Name, log.BytesTruncated);
        if (IsLogMissing(log))
            log.Log.MarkCorrupt(MissingLog());
        return log;
    }

    private void BeforeTruncatingCorruptTail(LogCorruption corruption)
    {
        Log.CorruptTailTruncated(logger, Name, corruption.ToString());
        PersistSuspectFlag();
        _replica = _replica with { Flags = _replica.Flags | ReplicaFlags.Suspect };
        _persistedFlags |= ReplicaFlags.Suspect;
    }

    /// <summary>Moves a corrupt log away, and opens an empty log that the leader refills.</summary>
    private RecoveredLog ReplaceWithEmpty(PartitionLog corrupt, bool keepsCopy)
    {
        var reason = $"{corrupt.Corruption}";
        if (IsWitness)
            Log.WitnessBeginsAnew(logger, Name, reason);
        else
            Log.ReplicaQuarantined(logger, Name, reason);
        corrupt.Close();
        storage.ForgetCheckpoint(key);

        // A running replica stops for a refill only once a leader has its entries, unless the two logs disagree.
        var isRedundant = hints.Corruption is { Kind: not (CorruptionKind.Diverged or CorruptionKind.ForeignGroup) };
        if (keepsCopy)
            storage.Directory.Quarantine(directory, isRedundant ? _replica.Term : null);
        else
            storage.Directory.MoveToTrash(directory);
        var empty = storage.OpenLog(key, directory, options);
        Invariant.Check(empty.Log.Corruption is null && empty.Log.LastIndex == LogIndex.Zero);
        state.Restore(LogIndex.Zero, default);
        return empty;
    }

    /// <summary>
    /// Durably marks the replica as suspect. Call it before removing the evidence, so that a crash cannot leave the
    /// replica trusted. Blocks.
    /// </summary>
    private void PersistSuspectFlag()
    {
        storage.Journal.AddFlags(key, ReplicaFlags.Suspect);
        storage.Journal.MakeDurable();
    }

    /// <summary>
    /// Returns the position up to which the log is known to be durable. A refilling replica ignores the startup
    /// checkpoint, because the replica may since have been reassigned away and returned empty.
    /// </summary>
    private LogCheckpoint? LastSynced()
    {
        if (hints.Failed is not null)
            return hints.Failed.Synced;
        return (_replica.Flags & ReplicaFlags.Refilling) == 0 ? _checkpoint : null;
    }

    /// <summary>
    /// Creates the directory now instead of at the first append, so that partitions opened together share a directory
    /// fsync.
    /// </summary>
    private void PrepareFolder()
    {
        try
        {
            storage.Directory.Folders.Prepare(directory);
        }
        catch (DiskException)
        {
            // The first write creates the directory instead, waiting for disk space if necessary.
        }
    }

    /// <summary>
    /// True if the journal lists a log that is missing. An empty replica with its old identity could elect a leader
    /// that lacks acknowledged entries.
    /// </summary>
    private bool IsLogMissing(RecoveredLog recovered) =>
        (_replica.Flags & (ReplicaFlags.HasLog | ReplicaFlags.Refilling)) == ReplicaFlags.HasLog
        && !MayHaveLostAll(recovered)
        && recovered.Log.Corruption is null
        && recovered.Log.LastIndex == LogIndex.Zero
        && recovered.LatestSnapshot is null;

    /// <summary>
    /// True if an empty log can be explained by known data loss. A suspect replica may have lost every entry, through a
    /// power loss with <c>quorum-memory</c> durability or through a dropped log tail. The replica is then refilled. Its
    /// segment file must still exist, because the file name and header are durable before the first entry.
    /// </summary>
    private bool MayHaveLostAll(RecoveredLog recovered) =>
        recovered.HasSegments && (recovered.HasDiscardedTail || (_replica.Flags & ReplicaFlags.Suspect) != 0);

    /// <summary>
    /// True if a suspect replica's log has a higher term than its journal record. This can happen when a data directory
    /// is copied from a running broker. The lost vote is harmless, because a suspect's vote does not count toward a
    /// majority.
    /// </summary>
    private bool IsLogAheadOfJournal(PartitionLog log) =>
        (_replica.Flags & ReplicaFlags.Suspect) != 0 && log.Corruption is null && log.LastTerm > _replica.Term;

    private LogCorruption MissingLog() =>
        new(
            CorruptionKind.Missing,
            directory,
            0,
            new LogIndex(1),
            "the log is missing, although this broker has written to it; restore the folder, or delete the topic"
        );

    /// <summary>
    /// Replays the log into the state machine. Log recovery does not check the data before the checkpoint, so
    /// corruption in that data first appears during this replay. The log is then marked corrupt.
    /// </summary>
    private StateReplay TryRestoreState(RecoveredLog recovered)
    {
        var replay = new StateReplay(recovered.Log, state);
        try
        {
            if (recovered.Log.Corruption is null)
                replay.RestoreAtOpen(recovered.LatestSnapshot, _skippedRanges);
        }
        catch (LogCorruptException e)
        {
            recovered.Log.MarkCorrupt(e.Corruption);
        }

        return replay;
    }

    /// <summary>The log as it was last opened, and the replay that has restored or will restore the state.</summary>
    private sealed record Attempt(RecoveryStage Stage, RecoveredLog Recovered, StateReplay Replay)
    {
        internal PartitionLog Log => Recovered.Log;
    }
}
