using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Hosting;

/// <summary>A broker's open replicas. Thread-safe.</summary>
internal sealed class ReplicaRegistry
{
    private readonly ConcurrentDictionary<RaftGroupId, Partition> _partitions = new();
    private readonly ConcurrentDictionary<TopicPartition, Partition> _byName = new();

    /// <summary>Held while a replica is closed and opened. Only threads that may block take it.</summary>
    internal IoLock ReplaceLock { get; } = new();

    /// <summary>True once the broker stops, so that no replica may open. Set under <see cref="ReplaceLock"/>.</summary>
    internal bool IsStopped { get; set; }

    internal ConcurrentDictionary<RaftGroupId, StateMachineReplica> StateMachines { get; } = new();

    /// <summary>By partition. A broker may have both a witness and a full replica, of which one is a member.</summary>
    internal ConcurrentDictionary<RaftGroupId, StateMachineReplica> Witnesses { get; } = new();

    internal IEnumerable<Partition> Partitions => _partitions.Select(static each => each.Value);

    internal int PartitionCount => _partitions.Count;

    internal IEnumerable<RaftReplica> All =>
        Partitions
            .Select(static each => each.Replica)
            .Concat(StateMachines.Concat(Witnesses).Select(static each => each.Value.Replica));

    internal Partition? FindPartition(RaftGroupId id) =>
        _partitions.TryGetValue(id, out var partition) ? partition : null;

    internal Partition? FindPartition(TopicPartition name) =>
        _byName.TryGetValue(name, out var partition) ? partition : null;

    /// <summary>Finds a replica that is not a witness.</summary>
    internal RaftReplica? Find(RaftGroupId id) =>
        FindPartition(id)?.Replica ?? StateMachines.GetValueOrDefault(id)?.Replica;

    internal RaftReplica? FindWitness(RaftGroupId id) => Witnesses.GetValueOrDefault(id)?.Replica;

    /// <summary>Adds a partition, or replaces its earlier instance.</summary>
    internal void Set(Partition partition) => _byName[partition.Name] = _partitions[partition.Id] = partition;

    /// <summary>Unregisters and returns a partition, or returns null if it is not open. May block.</summary>
    internal Partition? Detach(RaftGroupId id)
    {
        using (ReplaceLock.EnterScope())
        {
            if (_partitions.TryRemove(id, out var partition))
                _byName.TryRemove(new(partition.Name, partition));
            return partition;
        }
    }

    internal RaftReplica? DetachWitness(RaftGroupId id) =>
        Witnesses.TryRemove(id, out var witness) ? witness.Replica : null;

    /// <summary>Makes all leaders, even if quiesced, consider a transfer.</summary>
    internal void ReconsiderLeading()
    {
        foreach (var replica in All)
            replica.ReconsiderLeading();
    }
}
