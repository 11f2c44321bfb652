using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A partition reassignment in progress.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="From">The replicas before the reassignment.</param>
/// <param name="To">The target replicas, preferred leader first. They equal from during a rollback.</param>
/// <param name="Bytes">The size of the leader's log; null if no leader reported it.</param>
/// <param name="Adding">The progress of each new replica.</param>
/// <param name="Removing">The brokers whose replicas will be deleted.</param>
internal sealed record OngoingReassignment(
    string Topic,
    int Partition,
    IReadOnlyList<int> From,
    IReadOnlyList<int> To,
    long? Bytes,
    IReadOnlyList<AddingReplica> Adding,
    IReadOnlyList<int> Removing
);

/// <summary>A replica that a reassignment adds.</summary>
/// <param name="Broker">The replica's broker.</param>
/// <param name="Bytes">The bytes copied so far; null if the broker did not report the replica.</param>
/// <param name="Lag">The number of offsets that the replica is behind the leader; null if unknown.</param>
internal sealed record AddingReplica(int Broker, long? Bytes, long? Lag);

/// <summary>The target of a partition reassignment.</summary>
/// <param name="Replicas">The brokers, preferred leader first.</param>
/// <param name="AllowReplicationFactorChange">True to accept a different number of replicas.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewReassignment(IReadOnlyList<int> Replicas, bool AllowReplicationFactorChange = false);
