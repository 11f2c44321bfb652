using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Hosting;

/// <summary>Recovers replicas from disk, assembles them, registers them and starts them. Methods block.</summary>
internal sealed class ReplicaOpener(
    ReplicaRegistry registry,
    ReplicaStorage storage,
    RollbackState rollback,
    PartitionServices services
)
{
    private static readonly StateMachineReplicaSettings WitnessSettings = new()
    {
        SegmentBytes = 256 << 10,
        SegmentsKept = 1,
    };

    private readonly ReplicationServices _shared = services.Replicas;

    internal Partition OpenPartition(
        PublishedPartition published,
        IReadOnlyList<Member> voters,
        ReportedMembers? reported,
        LogPosition? electionFloor,
        MembershipSource source
    )
    {
        var marker = rollback.Latest;
        var (partition, recovered) = Recover(
            published,
            voters,
            new(reported, electionFloor, rollback.MayHaveLostReplicas) { Source = source }
        );
        Invariant.Check(registry.FindPartition(published.Id) is null);
        registry.Set(partition);
        rollback.ApplyMissedMarker(partition.Replica, marker);
        partition.Replica.Start(IsInitialCandidate(recovered, voters));
        return partition;
    }

    internal StateMachineReplica OpenStateMachine(
        RaftGroupId id,
        string directory,
        IReadOnlyList<Member> voters,
        IReplicatedState state,
        StateMachineReplicaSettings settings
    )
    {
        var marker = rollback.Latest;
        var (replica, recovered) = Recover(id, directory, voters, state, settings);
        Invariant.Check(registry.StateMachines.TryAdd(id, replica));
        rollback.ApplyMissedMarker(replica.Replica, marker);
        replica.Replica.Start(IsInitialCandidate(recovered, voters));
        return replica;
    }

    /// <summary>Returns false if the witness is already open or the broker has stopped.</summary>
    internal bool OpenWitness(RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters)
    {
        using (registry.ReplaceLock.EnterScope())
        {
            if (registry.IsStopped || registry.Witnesses.ContainsKey(id))
                return false;
            var (witness, _) = Recover(
                id.ForWitness,
                ReplicaFolders.OfWitness(name, id),
                voters,
                new WitnessState(),
                WitnessSettings
            );
            registry.Witnesses[id] = witness;
            witness.Replica.Start();
            return true;
        }
    }

    /// <summary>Replaces a stopped replica with a new instance, unless it was closed or replaced meanwhile.</summary>
    /// <param name="corruption">The reason for a refill; null after a disk failure or a repair.</param>
    internal void Reopen(RaftReplica stopped, LogCorruption? corruption)
    {
        using (registry.ReplaceLock.EnterScope())
        {
            var (id, isWitness) = (stopped.Id, stopped.Log.IsWitness);
            if (registry.IsStopped || (isWitness ? registry.FindWitness(id) : registry.Find(id)) != stopped)
                return;
            stopped.Store.Close();
            var failed = corruption is null ? stopped.Closed.LastOpenLog : null;
            if (isWitness || registry.FindPartition(id) is not { } old)
            {
                (isWitness ? registry.Witnesses : registry.StateMachines)[id].Reopen(corruption, failed);
                return;
            }

            var hints = new RecoveryHints(
                stopped.Closed.KnownMembers,
                stopped.Node.ElectionFloor,
                false,
                failed,
                corruption
            )
            {
                Source = stopped.Closed.KnownMembersSource,
            };
            var (fresh, _) = Recover(new PublishedPartition(id, old.Name, old.Settings), old.InitialVoters, hints);
            fresh.Inherit(old);
            registry.Set(fresh);
            fresh.Replica.Start();
        }
    }

    private (Partition, RecoveredReplica) Recover(
        PublishedPartition published,
        IReadOnlyList<Member> voters,
        RecoveryHints hints
    )
    {
        var (state, options) = (new PartitionState(services.ProducerLimits), published.Settings.ToLogOptions());
        var recovered = Recover(
            published.Id,
            ReplicaFolders.Of(published.Name, published.Id),
            voters,
            options,
            state,
            hints
        );

        // Mirrors and consumers find lost records by leader epochs, so a partition must not repeat one.
        recovered = recovered with
        {
            Restored = recovered.Restored with { MayHaveLostTerms = rollback.MayHaveLostTerms },
        };
        var settings = ReplicaSettings.Of(
            _shared.Options,
            storage.Directory.NodeId,
            options.SyncMode == SyncMode.Memory
        );
        return (new Partition(published, settings, services, recovered, state, voters), recovered);
    }

    private (StateMachineReplica, RecoveredReplica) Recover(
        RaftGroupId key,
        string directory,
        IReadOnlyList<Member> voters,
        IReplicatedState state,
        StateMachineReplicaSettings options
    )
    {
        var recovered = Open(corruption: null, failed: null);
        var settings = ReplicaSettings.Of(
            _shared.Options,
            storage.Directory.NodeId,
            acksFromMemory: false,
            announcesCommits: !key.IsForWitness
        );
        var id = key.IsForWitness ? key.ForWitness : key;
        return (new StateMachineReplica(id, settings, _shared, recovered, state, options, Open), recovered);

        RecoveredReplica Open(LogCorruption? corruption, PartitionLog? failed) =>
            Recover(
                key,
                directory,
                voters,
                new() { SegmentBytes = options.SegmentBytes },
                state,
                new(null, null, rollback.MayHaveLostReplicas, failed, corruption)
            );
    }

    private RecoveredReplica Recover(
        RaftGroupId key,
        string directory,
        IReadOnlyList<Member> voters,
        LogOptions options,
        IReplicatedState state,
        RecoveryHints hints
    ) => new ReplicaRecovery(storage, key, directory, voters, options, state, hints, _shared.Logger).Open();

    private bool IsInitialCandidate(RecoveredReplica recovered, IReadOnlyList<Member> voters) =>
        voters[0].Node == storage.Directory.NodeId
        && !recovered.IsCorrupt
        && recovered.Log.LastIndex == LogIndex.Zero
        && recovered.Restored.HardState.Term == Term.Zero
        && !recovered.Restored.IsRefilling;
}
