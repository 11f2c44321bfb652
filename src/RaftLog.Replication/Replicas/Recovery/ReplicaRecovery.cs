using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>
/// Opens a replica and brings its log, hard state and state machine to a consistent point. A replica without a journal
/// record is new and empty. A replica with a record but a missing log is treated as corrupt, never as new.
/// </summary>
/// <remarks>
/// A corrupt log with an intact tail stays in use and is repaired (<see cref="CorruptionRepair"/>). A log that cannot
/// be used or repaired is quarantined if the other voters form a majority. The replica then restarts with an empty log
/// and the same term and vote, and is suspect until its leader has refilled it. Without such a majority, the log stays
/// closed until it is repaired.
/// An instance opens its replica once. A replica that was reassigned away and returns is refilled from an empty log,
/// because the journal kept its term, vote and refilling flag.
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
    private readonly List<LogCorruption> _skippedRanges = [];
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
        var replay = TryRestoreState(recovered);
        var initial = RaftConfiguration.Create(voters);
        var policy = new CorruptLogPolicy(
            initial,
            hints.Reported,
            new Member(storage.Directory.NodeId, _replica.ReplicaUuid)
        );

        // No election relies on a refilling replica's log, so its refill can simply restart. A witness has no records,
        // but a full replica may need its vote, so its log is kept if the read error may be transient.
        var isWaitedFor = !IsWitness || recovered.Log.Corruption is { Kind: CorruptionKind.UnreadableEnd };
        var mustRefill = hints.Corruption is not null || !isWaitedFor || (_replica.Flags & ReplicaFlags.Refilling) != 0;
        if (!mustRefill && TryOpenDespiteCorruption(recovered, policy) is { } tolerated)
            (recovered, replay) = (tolerated, TryRestoreState(tolerated));

        // A log written by a later release is valid and is left for that release. Other logs are quarantined only once
        // another replica leads.
        var mayBeRefilled =
            recovered.Log.Corruption is { Kind: not CorruptionKind.UnsupportedFormat }
            && (mustRefill || policy.MayBeRefilled(recovered));
        var awaitsLeader = mayBeRefilled && !mustRefill && recovered.HasSegments;
        var isRefilled = mayBeRefilled && !awaitsLeader;
        if (isRefilled)
        {
            recovered = ReplaceWithEmpty(recovered.Log, keepsCopy: !IsWitness);
            replay = new StateReplay(recovered.Log, state);
        }

        // The read error may be transient, so fail and allow a retry.
        if (recovered.Log.Corruption is { Kind: CorruptionKind.UnreadableEnd } unread && !awaitsLeader)
        {
            recovered.Log.Close();
            throw new StorageFailedException(unread.Path, unread.Problem);
        }

        if (IsLogAheadOfJournal(recovered.Log))
            (_replica, isPersisted) = (_replica with { Term = recovered.Log.LastTerm, Vote = NodeId.None }, false);
        if (recovered.Log.Corruption is { } remaining)
            Log.ReplicaDamaged(logger, Name, remaining.ToString());
        var isCorrupt = recovered.Log.Corruption is not null;
        return new RecoveredReplica(
            recovered.Log,
            Restore(recovered, isCorrupt, isRefilled),
            _persistedFlags,
            isCorrupt
        )
        {
            Initial = initial,

            IsPersisted = isPersisted,
            Replay = replay,
            SkippedRanges = isRefilled ? [] : _skippedRanges,
            MayLackConfiguration = recovered.MayLackConfiguration && recovered.HasDiscardedTail,
            AwaitsLeader = awaitsLeader,
            AwaitsRepair = policy.MayBeRepaired(recovered),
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
        if (tolerance == CorruptionTolerance.DiscardTail)
        {
            // Persist the suspect flag before dropping the checkpoint, which is the only evidence of the log's lost
            // tail.
            PersistSuspectFlag();
            storage.ForgetCheckpoint(key);
        }
        else if (tolerance == CorruptionTolerance.ContinueAfterLostTail && !state.MayLackEntries)
        {
            // The repair restores the tail only up to the checkpoint. Later entries may have been acknowledged.
            PersistSuspectFlag();
        }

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

    /// <summary>
    /// Closes a corrupt log, and opens it again as the policy decides. Null if there is nothing to try.
    /// </summary>
    private RecoveredLog? TryOpenDespiteCorruption(RecoveredLog recovered, CorruptLogPolicy policy)
    {
        if (
            !recovered.HasSegments
            || recovered.Log.Corruption
                is not { Kind: not (CorruptionKind.UnsupportedFormat or CorruptionKind.ForeignGroup) } openFailure
        )
            return null;
        recovered.Log.Close();
        recovered = state.MayLackEntries
            ? policy.Open(OpenLog, openFailure)
            : policy.CloseForRepair(OpenLog, openFailure);
        if (recovered.HasDiscardedTail)
            Log.EndLost(logger, Name, openFailure.ToString());
        if (recovered.Log.Corruption is null)
            _skippedRanges.AddRange(recovered.SkippedRanges);
        return recovered;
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
        if (keepsCopy)
            storage.Directory.Quarantine(directory);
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
        return (_replica.Flags & ReplicaFlags.Refilling) == 0 ? storage.CheckpointAtStartup(key) : null;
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

    private RestoredState Restore(RecoveredLog recovered, bool isCorrupt, bool isRefilled)
    {
        var log = recovered.Log;
        var boundary = log.FirstIndex - 1;
        var (atBoundary, later) = Configurations(recovered, boundary);
        var current = later.Count > 0 ? later[^1].Configuration : atBoundary;
        var missed = MissedConfiguration(_replica.Flags, recovered, current);
        return new RestoredState
        {
            HardState = new HardState(_replica.Term, _replica.Vote, _replica.ReplicaUuid),
            Configuration = atBoundary,
            LaterConfigurations = later,
            AckableIndex = log.LastIndex,
            CommitIndex = boundary,
            IsSuspect = isCorrupt || isRefilled || missed is not null || IsSuspect(_replica.Flags, recovered, current),
            IsRefilling = isRefilled || (_replica.Flags & ReplicaFlags.Refilling) != 0,
            MissedConfiguration = missed,
            ElectionFloor = hints.ElectionFloor,
        };
    }

    /// <summary>
    /// True if the replica starts as a suspect. A sole voter has no peer to compare its log with, so it ignores the
    /// suspect flag. The exception is <c>quorum-memory</c> durability, where the flag is kept so that the possible data
    /// loss is logged at the next election.
    /// </summary>
    private bool IsSuspect(ReplicaFlags flags, RecoveredLog recovered, RaftConfiguration current) =>
        recovered.HasDiscardedTail
        || (
            (flags & ReplicaFlags.Suspect) != 0
            && (
                IsWitness
                || current.HasOthersThan(storage.Directory.NodeId)
                || (flags & ReplicaFlags.MemoryDurability) != 0
            )
        );

    /// <summary>
    /// Returns the index of a reported voter addition that a suspect's log lacks, or null. Such a replica could
    /// otherwise help former members elect a leader without the votes of the members that replaced them.
    /// </summary>
    private LogIndex? MissedConfiguration(ReplicaFlags flags, RecoveredLog recovered, RaftConfiguration current)
    {
        if (IsWitness || ((flags & ReplicaFlags.Suspect) == 0 && !recovered.HasDiscardedTail))
            return null;
        return
            hints.Reported?.NotBefore(recovered) is { } members && members.Voters.Any(voter => !current.IsVoter(voter))
            ? hints.Reported.Index ?? new LogIndex(long.MaxValue)
            : null;
    }

    private (
        RaftConfiguration AtBoundary,
        List<(LogIndex Index, RaftConfiguration Configuration)> Later
    ) Configurations(RecoveredLog recovered, LogIndex boundary)
    {
        var atBoundary = RaftConfiguration.Create(voters);
        var later = new List<(LogIndex Index, RaftConfiguration Configuration)>();
        foreach (var entry in WithHiddenConfiguration(recovered))
        {
            if (!RaftConfiguration.TryRead(entry.Bytes.Span, out var configuration) || configuration is null)
                throw new InvalidDataException(
                    $"The configuration at index {entry.Index} cannot be read by this version of RaftLog."
                );
            if (entry.Index <= boundary)
                atBoundary = configuration;
            // A corrupt log is closed and exposes no entries, so its later configurations are skipped.
            else if (recovered.Log.Corruption is null)
                later.Add((entry.Index, configuration));
        }

        return (atBoundary, later);
    }

    /// <summary>
    /// Returns the log's configurations, and then the reported one if corruption hides its entry. A sole voter uses
    /// such a log, and would otherwise forget its learners.
    /// </summary>
    private IEnumerable<ConfigurationEntry> WithHiddenConfiguration(RecoveredLog recovered) =>
        recovered is { MayLackConfiguration: true, HasDiscardedTail: false, Log.Corruption: null }
        && hints.Reported is { Index: { } index } reported
        && index <= recovered.Log.LastIndex
        && recovered.Configurations.All(entry => entry.Index < index)
            ? recovered.Configurations.Append(new ConfigurationEntry(index, reported.Configuration.ToBytes()))
            : recovered.Configurations;
}
