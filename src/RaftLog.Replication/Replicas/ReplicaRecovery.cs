using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Opens a group's replica: log, hard state and state machine brought to the same point. A replica that the journal has never heard of is
/// new and empty; one that it knows and whose log is gone is damaged, never new.
/// </summary>
/// <remarks>
/// A corrupt log stays in use and is repaired when its end is intact (<see cref="DamageCare"/>). One that cannot be used or repaired is set aside if the others are a
/// majority without it: the replica starts again with an empty log, under the same term and vote and under suspicion, so that it does not count as a clean
/// vote until its leader has filled it again. If they are none, it stays as it is, and closed.
/// A replica that was moved away and comes back is known, with an empty log that is to be filled: the journal kept its term, its vote and that.
/// </remarks>
internal sealed class ReplicaRecovery(ReplicationEnvironment environment, ILogger logger)
{
    /// <summary>The members that a leader has reported, or that were in force a moment ago: for a log that cannot say who they are.</summary>
    internal ReportedMembers? Reported { get; init; }

    /// <summary>See <see cref="RestoredState.ElectionFloor"/>.</summary>
    internal LogPosition? ElectionFloor { get; init; }

    /// <summary>True for a witness, which a broker keeps apart from any copy of the same partition.</summary>
    internal bool IsWitness { get; init; }

    /// <summary>True when one that is not on record may have been forgotten, with all that it acknowledged.</summary>
    internal bool DistrustsNew { get; init; }

    /// <summary>The log of this replica that the disk has failed, or whose end it did not give back, closed by now; null when there was none in this process.</summary>
    /// <remarks>
    /// It knows what had been synced, so less than that is damage. What was acknowledged from memory may have left the page cache, which nothing
    /// would show: such a replica is suspect, as after a power cut, and also when another process opens it first.
    /// </remarks>
    internal PartitionLog? Failed { get; init; }

    internal RecoveredReplica Open(
        RaftGroupId id,
        string directory,
        IReadOnlyList<Member> voters,
        LogOptions options,
        IReplicatedState state,
        bool acksFromMemory,
        LogDamage? foundDamage = null)
    {
        var key = IsWitness ? id.ForWitness : id;
        var isKnown = environment.Journal.TryGet(key, out var replica);
        if (!isKnown)
        {
            var flags = (acksFromMemory ? ReplicaFlags.MemoryDurability : ReplicaFlags.None) | (DistrustsNew ? ReplicaFlags.Suspect : ReplicaFlags.None);
            var uuid = IsWitness ? WitnessId.Of(environment.Directory.NodeUuid) : environment.Directory.NodeUuid;
            replica = new JournaledReplica(Term.Zero, NodeId.None, uuid, flags);
            environment.Journal.Save(key, replica);
            PrepareFolder(directory);
        }

        // One that was open in this process before, or was moved away from here, may have voted a moment ago.
        var isYoung = isKnown && (Failed is not null || foundDamage is not null || (replica.Flags & ReplicaFlags.Refilling) != 0);
        var isOnRecord = !isYoung || environment.Journal.IsSettled;
        var flagsOnRecord = replica.Flags;
        if ((replica.Flags & ReplicaFlags.MemoryDurability) != 0 && (Failed is { Failure: not null } || environment.Directory.HasFailedSync(directory)))
        {
            replica = replica with { Flags = replica.Flags | ReplicaFlags.Suspect };

            // The opening takes the mark of the failed sync away. A broker that runs does not wait for a journal that is stuck.
            if (Failed is null || environment.Journal.IsSettled) PutSuspicionOnRecord(key);
        }

        var services = ServicesOf(environment);
        var recovered = OpenLog(DamageTolerance.None);
        if (foundDamage is { } found) recovered.Log.MarkDamaged(found);
        var passedOver = new List<LogDamage>();
        var replay = TryRestoreState(recovered, state, passedOver);
        var isRefilled = false;
        var damagedLog = new DamagedLog(RaftConfiguration.Create(voters), Reported, new Member(environment.Directory.NodeId, replica.ReplicaUuid));

        // No election relies on the log of a refilling replica, so its leader may as well begin anew. A witness has no records, but a copy may need its vote to lead: what
        // the disk may give back later is waited for.
        var isWaitedFor = !IsWitness || recovered.Log.Damage is { Kind: DamageKind.UnreadableEnd };
        var beginsAnew = foundDamage is not null || !isWaitedFor || (replica.Flags & ReplicaFlags.Refilling) != 0;
        if (recovered.Log.Damage is { Kind: not (DamageKind.UnsupportedFormat or DamageKind.ForeignGroup) } refusal && recovered.HasSegments && !beginsAnew)
        {
            recovered.Log.Close();
            recovered = state.MayLackEntries ? damagedLog.Open(OpenLog, refusal) : DamagedLog.AskForMembers(OpenLog, refusal);
            if (recovered.HasGivenUpEnd) Log.EndLost(logger, ReplicaFolders.NameOf(directory), refusal.ToString());
            if (recovered.Log.Damage is null) passedOver.AddRange(recovered.PassedOver);
            replay = TryRestoreState(recovered, state, passedOver);
        }

        // What a later release has written is sound, and waits for it. Anything else goes only once another replica leads.
        var mayBeFilled = recovered.Log.Damage is { Kind: not DamageKind.UnsupportedFormat } && (beginsAnew || damagedLog.MayBeFilled(recovered));
        var awaitsLeader = mayBeFilled && !beginsAnew && recovered.HasSegments;
        if (mayBeFilled && !awaitsLeader)
        {
            var reason = recovered.Log.Damage!.ToString(); // or it would not have to be filled
            if (IsWitness) Log.WitnessBeginsAnew(logger, ReplicaFolders.NameOf(directory), reason);
            else Log.ReplicaQuarantined(logger, ReplicaFolders.NameOf(directory), reason);
            recovered.Log.Close();

            // It would call the empty log damaged at the next start.
            environment.Checkpoint?.Forget(key, LogIndex.Zero);
            if (IsWitness) environment.Directory.MoveToTrash(directory);
            else environment.Directory.Quarantine(directory);
            recovered = PartitionLog.Open(environment.Directory.Disk, directory, key, options, checkpoint: null, services);
            Invariant.Check(recovered.Log.Damage is null && recovered.Log.LastIndex == LogIndex.Zero);
            state.Restore(LogIndex.Zero, default);
            (isRefilled, replay) = (true, new StateReplay(recovered.Log, state));
        }

        // The disk may give back the rest when it is asked again.
        if (recovered.Log.Damage is { Kind: DamageKind.UnreadableEnd } unread && !awaitsLeader)
        {
            recovered.Log.Close();
            throw new StorageFailedException(unread.Path, unread.Problem);
        }

        if (IsAheadOfItsVotes(recovered.Log, replica)) (replica, isOnRecord) = (replica with { Term = recovered.Log.LastTerm, Vote = NodeId.None }, false);
        if (recovered.Log.Damage is { } remaining) Log.ReplicaDamaged(logger, ReplicaFolders.NameOf(directory), remaining.ToString());
        var isDamaged = recovered.Log.Damage is not null;
        return new RecoveredReplica(recovered.Log, Restore(recovered, replica, voters, isDamaged, isRefilled), flagsOnRecord, isDamaged)
        {
            Initial = RaftConfiguration.Create(voters),
            Incoming = new IncomingSnapshot(environment.Directory.Disk, directory, id),
            IsOnRecord = isOnRecord,
            Replay = replay,
            PassedOver = isRefilled ? [] : passedOver,
            MayLackConfiguration = recovered.MayLackConfiguration && recovered.HasGivenUpEnd,
            AwaitsLeader = awaitsLeader,
            Reported = Reported,
            Failed = Failed,
        };

        RecoveredLog OpenLog(DamageTolerance tolerance)
        {
            if (tolerance == DamageTolerance.GivesUpEnd)
            {
                // What vouches for the lost end is about to go, and with it every trace of what this replica may have acknowledged.
                PutSuspicionOnRecord(key);
                environment.Checkpoint?.Forget(key, LogIndex.Zero);
            }

            var log = PartitionLog.Open(
                environment.Directory.Disk, directory, key, options, LastSynced(key, replica), services, hasFailed: Failed is { Failure: not null }, tolerance);
            if (log.Verdict == RecoveryVerdict.TornTail) Log.TornTail(logger, ReplicaFolders.NameOf(directory), log.BytesCut);
            if (IsGone(log, replica)) log.Log.MarkDamaged(Gone(directory));
            return log;
        }
    }

    /// <summary>Durably, before the log loses what the suspicion rests on: a crash in between must not leave a replica that is trusted. Blocks.</summary>
    private void PutSuspicionOnRecord(RaftGroupId key)
    {
        environment.Journal.AddFlags(key, ReplicaFlags.Suspect);
        environment.Journal.MakeDurable();
    }

    /// <summary>What the logs of a broker share.</summary>
    internal static LogServices ServicesOf(ReplicationEnvironment environment) =>
        new(environment.Flusher, environment.Payloads, environment.TailBudget, environment.Checkpoint, environment.Directory.Folders)
        {
            FreeDiskBytesMin = environment.Options.FreeDiskBytesMin,
            Reserve = environment.Directory.Reserve,
        };

    /// <summary>
    /// What the log is known to have had durably. One that is being filled is not held to what the start of the process read: it may have been
    /// moved away since, and have come back empty.
    /// </summary>
    private LogCheckpoint? LastSynced(RaftGroupId key, in JournaledReplica replica)
    {
        if (Failed is not null) return Failed.Synced;
        return (replica.Flags & ReplicaFlags.Refilling) == 0 && environment.Checkpoints.TryGetValue(key, out var known) ? known : null;
    }

    /// <summary>Here and not with the first entry: the names of all partitions that are opened together become durable together.</summary>
    private void PrepareFolder(string directory)
    {
        try
        {
            environment.Directory.Folders.Prepare(directory);
        }
        catch (DiskException)
        {
            // The first write makes it, and waits for room when there is none.
        }
    }

    /// <summary>Listed and absent means damaged: a blank replica under an old identity would vote away what it once acknowledged.</summary>
    private static bool IsGone(RecoveredLog recovered, in JournaledReplica replica) =>
        (replica.Flags & (ReplicaFlags.HasLog | ReplicaFlags.Refilling)) == ReplicaFlags.HasLog
        && !MayHaveLostAll(recovered, replica)
        && recovered.Log.Damage is null
        && recovered.Log.LastIndex == LogIndex.Zero
        && recovered.LatestSnapshot is null;

    /// <summary>
    /// A suspect may have lost every entry: in memory mode by a power cut, otherwise with the end of its log. Then it gets refilled. The segment that they were
    /// in is still there, since its name and header are durable before the first of them.
    /// </summary>
    private static bool MayHaveLostAll(RecoveredLog recovered, in JournaledReplica replica) =>
        recovered.HasSegments && (recovered.HasGivenUpEnd || (replica.Flags & ReplicaFlags.Suspect) != 0);

    /// <summary>
    /// A data directory that was copied while its broker ran may have a log that is newer than the journal. That a vote is forgotten does no harm: a
    /// suspect's does not count.
    /// </summary>
    private static bool IsAheadOfItsVotes(PartitionLog log, in JournaledReplica replica) =>
        (replica.Flags & ReplicaFlags.Suspect) != 0 && log.Damage is null && log.LastTerm > replica.Term;

    private static LogDamage Gone(string directory) => new(
        DamageKind.Missing, directory, 0, new LogIndex(1), "the log is gone, although this node has written it; restore the folder, or delete the topic");

    /// <summary>Recovery does not read what a checkpoint covers, so its corruption shows here. The log is then refused.</summary>
    private static StateReplay TryRestoreState(RecoveredLog recovered, IReplicatedState state, List<LogDamage> passedOver)
    {
        var replay = new StateReplay(recovered.Log, state);
        try
        {
            if (recovered.Log.Damage is null) replay.RestoreAtOpen(recovered.LatestSnapshot, passedOver);
        }
        catch (LogCorruptException e)
        {
            recovered.Log.MarkDamaged(e.Damage);
        }

        return replay;
    }

    private RestoredState Restore(RecoveredLog recovered, in JournaledReplica replica, IReadOnlyList<Member> voters, bool isDamaged, bool isRefilled)
    {
        var log = recovered.Log;
        var boundary = log.FirstIndex - 1;
        var (atBoundary, later) = Configurations(recovered, voters, boundary);
        var inForce = later.Count > 0 ? later[^1].Configuration : atBoundary;
        var missed = MissedConfiguration(replica.Flags, recovered, inForce);
        return new RestoredState
        {
            HardState = new HardState(replica.Term, replica.Vote, replica.ReplicaUuid),
            Configuration = atBoundary,
            LaterConfigurations = later,
            AckableIndex = log.LastIndex,
            CommitIndex = boundary,
            IsSuspect = isDamaged || isRefilled || missed is not null || IsSuspect(replica.Flags, recovered, inForce),
            IsRefilling = isRefilled || (replica.Flags & ReplicaFlags.Refilling) != 0,
            MissedConfiguration = missed,
            ElectionFloor = ElectionFloor,
        };
    }

    /// <summary>The only voter has nobody to be compared with, though what it may have lost from memory is told when it leads.</summary>
    private bool IsSuspect(ReplicaFlags flags, RecoveredLog recovered, RaftConfiguration inForce) => recovered.HasGivenUpEnd
        || ((flags & ReplicaFlags.Suspect) != 0 && (IsWitness || inForce.HasOthersThan(environment.Directory.NodeId) || (flags & ReplicaFlags.MemoryDurability) != 0));

    /// <summary>
    /// A suspect whose log does not know of somebody's joining would help former members to elect a leader without those who have taken their places. Null when
    /// it knows of all that was reported.
    /// </summary>
    private LogIndex? MissedConfiguration(ReplicaFlags flags, RecoveredLog recovered, RaftConfiguration inForce)
    {
        if (IsWitness || ((flags & ReplicaFlags.Suspect) == 0 && !recovered.HasGivenUpEnd)) return null;
        return Reported?.NotBefore(recovered) is { } members && members.Voters.Any(voter => !inForce.IsVoter(voter)) ? Reported.Index ?? new LogIndex(long.MaxValue) : null;
    }

    private static (RaftConfiguration AtBoundary, List<(LogIndex Index, RaftConfiguration Configuration)> Later) Configurations(
        RecoveredLog recovered, IReadOnlyList<Member> voters, LogIndex boundary)
    {
        var atBoundary = RaftConfiguration.Create(voters);
        var later = new List<(LogIndex Index, RaftConfiguration Configuration)>();
        foreach (var entry in recovered.Configurations)
        {
            if (!RaftConfiguration.TryRead(entry.Bytes.Span, out var configuration) || configuration is null)
                throw new InvalidDataException($"The configuration at index {entry.Index} cannot be read by this version of RaftLog.");
            if (entry.Index <= boundary) atBoundary = configuration;
            else if (recovered.Log.Damage is null) later.Add((entry.Index, configuration)); // one that is closed has no entries
        }

        return (atBoundary, later);
    }
}
