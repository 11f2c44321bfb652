using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Opens a replica and brings its log, hard state and state machine to a consistent point. A replica without a journal
/// record is new and empty. A replica with a record but a missing log is treated as corrupt, never as new.
/// </summary>
/// <remarks>
/// A corrupt log with an intact tail stays in use and is repaired (<see cref="CorruptionRepair"/>). A log that cannot
/// be used or repaired is quarantined if the other voters form a majority. The replica then restarts with an empty log
/// and the same term and vote, and is suspect until its leader has refilled it. Without such a majority, the log stays
/// closed until it is repaired.
/// A replica that was reassigned away and returns is refilled from an empty log, because the journal kept its term,
/// vote and refilling flag.
/// </remarks>
internal sealed class ReplicaRecovery(ReplicationEnvironment environment, ILogger logger)
{
    /// <summary>
    /// The membership reported by a leader or known before reopening. Used if the log cannot provide it.
    /// </summary>
    internal ReportedMembers? Reported { get; init; }

    /// <summary>See <see cref="RestoredState.ElectionFloor"/>.</summary>
    internal LogPosition? ElectionFloor { get; init; }

    /// <summary>True for a witness, which is stored separately from any full replica of the same partition.</summary>
    internal bool IsWitness { get; init; }

    /// <summary>
    /// True if a replica without a journal record starts as a suspect, because a rollback may have erased its
    /// acknowledged entries.
    /// </summary>
    internal bool MarksNewAsSuspect { get; init; }

    /// <summary>
    /// This replica's previous, closed log instance, if it had a disk failure or an unreadable tail in this process;
    /// otherwise null.
    /// </summary>
    /// <remarks>
    /// That instance knows the fsynced position, so a shorter log counts as corrupt. Entries acknowledged from memory
    /// may have been silently dropped from the page cache. Such a replica is therefore suspect, as after a power loss,
    /// even if the broker restarts before reopening it.
    /// </remarks>
    internal PartitionLog? Failed { get; init; }

    internal RecoveredReplica Open(
        RaftGroupId id,
        string directory,
        IReadOnlyList<Member> voters,
        LogOptions options,
        IReplicatedState state,
        bool acksFromMemory,
        LogCorruption? knownCorruption = null
    )
    {
        var key = IsWitness ? id.ForWitness : id;
        var isKnown = environment.Journal.TryGet(key, out var replica);
        if (!isKnown)
        {
            var flags =
                (acksFromMemory ? ReplicaFlags.MemoryDurability : ReplicaFlags.None)
                | (MarksNewAsSuspect ? ReplicaFlags.Suspect : ReplicaFlags.None);
            var uuid = IsWitness ? WitnessId.Of(environment.Directory.NodeUuid) : environment.Directory.NodeUuid;
            replica = new JournaledReplica(Term.Zero, NodeId.None, uuid, flags);
            environment.Journal.Save(key, replica);
            PrepareFolder(directory);
        }

        // A replica that was recently open in this process, or was reassigned away, may have a vote that is not durable
        // yet.
        var mayHavePendingSaves =
            isKnown
            && (Failed is not null || knownCorruption is not null || (replica.Flags & ReplicaFlags.Refilling) != 0);
        var isPersisted = !mayHavePendingSaves || environment.Journal.IsFullySynced;
        var persistedFlags = replica.Flags;
        if (
            (replica.Flags & ReplicaFlags.MemoryDurability) != 0
            && (Failed is { Failure: not null } || ReadOnlyLog.HasFailedSync(environment.Directory.Disk, directory))
        )
        {
            replica = replica with { Flags = replica.Flags | ReplicaFlags.Suspect };

            // Opening the log clears the failed-fsync marker, so persist the suspect flag first. A running broker does
            // not wait for a stalled journal.
            if (Failed is null || environment.Journal.IsFullySynced)
                PersistSuspectFlag(key);
        }

        var services = ServicesOf(environment) with
        {
            BeforeTruncatingCorruptTail = corruption =>
            {
                Log.CorruptTailTruncated(logger, ReplicaFolders.NameOf(directory), corruption.ToString());
                PersistSuspectFlag(key);
                replica = replica with { Flags = replica.Flags | ReplicaFlags.Suspect };
                persistedFlags |= ReplicaFlags.Suspect;
            },
        };
        var recovered = OpenLog(CorruptionTolerance.None);
        if (knownCorruption is { } found)
            recovered.Log.MarkCorrupt(found);
        var skippedRanges = new List<LogCorruption>();
        var replay = TryRestoreState(recovered, state, skippedRanges);
        var isRefilled = false;
        var policy = new CorruptLogPolicy(
            RaftConfiguration.Create(voters),
            Reported,
            new Member(environment.Directory.NodeId, replica.ReplicaUuid)
        );

        // No election relies on a refilling replica's log, so its refill can simply restart. A witness has no records,
        // but a full replica may need its vote, so its log is kept if the read error may be transient.
        var isWaitedFor = !IsWitness || recovered.Log.Corruption is { Kind: CorruptionKind.UnreadableEnd };
        var mustRefill = knownCorruption is not null || !isWaitedFor || (replica.Flags & ReplicaFlags.Refilling) != 0;
        if (
            recovered.Log.Corruption
                is { Kind: not (CorruptionKind.UnsupportedFormat or CorruptionKind.ForeignGroup) } openFailure
            && recovered.HasSegments
            && !mustRefill
        )
        {
            recovered.Log.Close();
            recovered = state.MayLackEntries
                ? policy.Open(OpenLog, openFailure)
                : policy.CloseForRepair(OpenLog, openFailure);
            if (recovered.HasDiscardedTail)
                Log.EndLost(logger, ReplicaFolders.NameOf(directory), openFailure.ToString());
            if (recovered.Log.Corruption is null)
                skippedRanges.AddRange(recovered.SkippedRanges);
            replay = TryRestoreState(recovered, state, skippedRanges);
        }

        // A log written by a later release is valid and is left for that release. Other logs are quarantined only once
        // another replica leads.
        var mayBeRefilled =
            recovered.Log.Corruption is { Kind: not CorruptionKind.UnsupportedFormat }
            && (mustRefill || policy.MayBeRefilled(recovered));
        var awaitsLeader = mayBeRefilled && !mustRefill && recovered.HasSegments;
        if (mayBeRefilled && !awaitsLeader)
        {
            // Corruption is not null: mayBeRefilled is true only for a corrupt log.
            var reason = recovered.Log.Corruption!.ToString();
            if (IsWitness)
                Log.WitnessBeginsAnew(logger, ReplicaFolders.NameOf(directory), reason);
            else
                Log.ReplicaQuarantined(logger, ReplicaFolders.NameOf(directory), reason);
            recovered.Log.Close();

            // Drop the checkpoint, which would make the empty log look corrupt at the next startup.
            environment.Checkpoint?.Forget(key, LogIndex.Zero);
            if (IsWitness)
                environment.Directory.MoveToTrash(directory);
            else
                environment.Directory.Quarantine(directory);
            recovered = PartitionLog.Open(
                environment.Directory.Disk,
                directory,
                key,
                options,
                checkpoint: null,
                services
            );
            Invariant.Check(recovered.Log.Corruption is null && recovered.Log.LastIndex == LogIndex.Zero);
            state.Restore(LogIndex.Zero, default);
            (isRefilled, replay) = (true, new StateReplay(recovered.Log, state));
        }

        // The read error may be transient, so fail and allow a retry.
        if (recovered.Log.Corruption is { Kind: CorruptionKind.UnreadableEnd } unread && !awaitsLeader)
        {
            recovered.Log.Close();
            throw new StorageFailedException(unread.Path, unread.Problem);
        }

        if (IsLogAheadOfJournal(recovered.Log, replica))
            (replica, isPersisted) = (replica with { Term = recovered.Log.LastTerm, Vote = NodeId.None }, false);
        if (recovered.Log.Corruption is { } remaining)
            Log.ReplicaDamaged(logger, ReplicaFolders.NameOf(directory), remaining.ToString());
        var isCorrupt = recovered.Log.Corruption is not null;
        return new RecoveredReplica(
            recovered.Log,
            Restore(recovered, replica, voters, isCorrupt, isRefilled),
            persistedFlags,
            isCorrupt
        )
        {
            Initial = RaftConfiguration.Create(voters),
            Incoming = new IncomingSnapshot(environment.Directory.Disk, directory, id),
            IsPersisted = isPersisted,
            Replay = replay,
            SkippedRanges = isRefilled ? [] : skippedRanges,
            MayLackConfiguration = recovered.MayLackConfiguration && recovered.HasDiscardedTail,
            AwaitsLeader = awaitsLeader,
            AwaitsRepair = policy.MayBeRepaired(recovered),
            Reported = Reported,
            Failed = Failed,
        };

        RecoveredLog OpenLog(CorruptionTolerance tolerance)
        {
            if (tolerance == CorruptionTolerance.DiscardTail)
            {
                // Persist the suspect flag before dropping the checkpoint, which is the only evidence of the log's lost
                // tail.
                PersistSuspectFlag(key);
                environment.Checkpoint?.Forget(key, LogIndex.Zero);
            }
            else if (tolerance == CorruptionTolerance.ContinueAfterLostTail && !state.MayLackEntries)
            {
                // The repair restores the tail only up to the checkpoint. Later entries may have been acknowledged.
                PersistSuspectFlag(key);
            }

            var log = PartitionLog.Open(
                environment.Directory.Disk,
                directory,
                key,
                options,
                LastSynced(key, replica),
                services,
                hasFailed: Failed is { Failure: not null },
                tolerance
            );
            if (log.Outcome == RecoveryOutcome.TornTail)
                Log.TornTail(logger, ReplicaFolders.NameOf(directory), log.BytesTruncated);
            if (IsLogMissing(log, replica))
                log.Log.MarkCorrupt(MissingLog(directory));
            return log;
        }
    }

    /// <summary>
    /// Durably marks the replica as suspect. Call it before removing the evidence, so that a crash cannot leave the
    /// replica trusted. Blocks.
    /// </summary>
    private void PersistSuspectFlag(RaftGroupId key)
    {
        environment.Journal.AddFlags(key, ReplicaFlags.Suspect);
        environment.Journal.MakeDurable();
    }

    /// <summary>Creates the services shared by a broker's logs.</summary>
    internal static LogServices ServicesOf(ReplicationEnvironment environment) =>
        new(
            environment.Flusher,
            environment.Payloads,
            environment.TailBudget,
            environment.Checkpoint,
            environment.Directory.Folders
        )
        {
            FreeDiskBytesMin = environment.Options.FreeDiskBytesMin,
            Reserve = environment.Directory.Reserve,
            Wal = environment.Wal,
        };

    /// <summary>
    /// Returns the position up to which the log is known to be durable. A refilling replica ignores the startup
    /// checkpoint, because the replica may since have been reassigned away and returned empty.
    /// </summary>
    private LogCheckpoint? LastSynced(RaftGroupId key, in JournaledReplica replica)
    {
        if (Failed is not null)
            return Failed.Synced;
        return (replica.Flags & ReplicaFlags.Refilling) == 0 && environment.Checkpoints.TryGetValue(key, out var known)
            ? known
            : null;
    }

    /// <summary>
    /// Creates the directory now instead of at the first append, so that partitions opened together share a directory
    /// fsync.
    /// </summary>
    private void PrepareFolder(string directory)
    {
        try
        {
            environment.Directory.Folders.Prepare(directory);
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
    private static bool IsLogMissing(RecoveredLog recovered, in JournaledReplica replica) =>
        (replica.Flags & (ReplicaFlags.HasLog | ReplicaFlags.Refilling)) == ReplicaFlags.HasLog
        && !MayHaveLostAll(recovered, replica)
        && recovered.Log.Corruption is null
        && recovered.Log.LastIndex == LogIndex.Zero
        && recovered.LatestSnapshot is null;

    /// <summary>
    /// True if an empty log can be explained by known data loss. A suspect replica may have lost every entry, through a
    /// power loss with <c>quorum-memory</c> durability or through a dropped log tail. The replica is then refilled. Its
    /// segment file must still exist, because the file name and header are durable before the first entry.
    /// </summary>
    private static bool MayHaveLostAll(RecoveredLog recovered, in JournaledReplica replica) =>
        recovered.HasSegments && (recovered.HasDiscardedTail || (replica.Flags & ReplicaFlags.Suspect) != 0);

    /// <summary>
    /// True if a suspect replica's log has a higher term than its journal record. This can happen when a data directory
    /// is copied from a running broker. The lost vote is harmless, because a suspect's vote does not count toward a
    /// majority.
    /// </summary>
    private static bool IsLogAheadOfJournal(PartitionLog log, in JournaledReplica replica) =>
        (replica.Flags & ReplicaFlags.Suspect) != 0 && log.Corruption is null && log.LastTerm > replica.Term;

    private static LogCorruption MissingLog(string directory) =>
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
    private static StateReplay TryRestoreState(
        RecoveredLog recovered,
        IReplicatedState state,
        List<LogCorruption> skippedRanges
    )
    {
        var replay = new StateReplay(recovered.Log, state);
        try
        {
            if (recovered.Log.Corruption is null)
                replay.RestoreAtOpen(recovered.LatestSnapshot, skippedRanges);
        }
        catch (LogCorruptException e)
        {
            recovered.Log.MarkCorrupt(e.Corruption);
        }

        return replay;
    }

    private RestoredState Restore(
        RecoveredLog recovered,
        in JournaledReplica replica,
        IReadOnlyList<Member> voters,
        bool isCorrupt,
        bool isRefilled
    )
    {
        var log = recovered.Log;
        var boundary = log.FirstIndex - 1;
        var (atBoundary, later) = Configurations(recovered, voters, boundary);
        var current = later.Count > 0 ? later[^1].Configuration : atBoundary;
        var missed = MissedConfiguration(replica.Flags, recovered, current);
        return new RestoredState
        {
            HardState = new HardState(replica.Term, replica.Vote, replica.ReplicaUuid),
            Configuration = atBoundary,
            LaterConfigurations = later,
            AckableIndex = log.LastIndex,
            CommitIndex = boundary,
            IsSuspect = isCorrupt || isRefilled || missed is not null || IsSuspect(replica.Flags, recovered, current),
            IsRefilling = isRefilled || (replica.Flags & ReplicaFlags.Refilling) != 0,
            MissedConfiguration = missed,
            ElectionFloor = ElectionFloor,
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
                || current.HasOthersThan(environment.Directory.NodeId)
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
        return Reported?.NotBefore(recovered) is { } members && members.Voters.Any(voter => !current.IsVoter(voter))
            ? Reported.Index ?? new LogIndex(long.MaxValue)
            : null;
    }

    private static (
        RaftConfiguration AtBoundary,
        List<(LogIndex Index, RaftConfiguration Configuration)> Later
    ) Configurations(RecoveredLog recovered, IReadOnlyList<Member> voters, LogIndex boundary)
    {
        var atBoundary = RaftConfiguration.Create(voters);
        var later = new List<(LogIndex Index, RaftConfiguration Configuration)>();
        foreach (var entry in recovered.Configurations)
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
}
