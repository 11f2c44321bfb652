namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A consumer group with its members and positions.</summary>
/// <param name="Id">Its group.id.</param>
/// <param name="Type">Its protocol: classic or consumer.</param>
/// <param name="State">Kafka's name for its state, such as Stable.</param>
/// <param name="Coordinator">The broker that coordinates it.</param>
/// <param name="Assignor">What shares out its partitions.</param>
/// <param name="Lag">Records behind its committed offsets; null when there are none, or the end of a partition is not known.</param>
/// <param name="Members">Its members.</param>
/// <param name="Positions">Each partition that is assigned, or has a committed offset.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record GroupDetail(
    string Id, string Type, string State, int Coordinator, string? Assignor, long? Lag, IReadOnlyList<GroupMember> Members, IReadOnlyList<GroupPosition> Positions,
    IReadOnlyList<Gap> Missing);

/// <summary>A member of a consumer group.</summary>
/// <param name="Id">Its member id.</param>
/// <param name="InstanceId">Its group.instance.id.</param>
/// <param name="ClientId">Its client.id.</param>
/// <param name="Host">Where it connects from.</param>
/// <param name="Assignment">What it reads.</param>
internal sealed record GroupMember(string Id, string? InstanceId, string ClientId, string Host, IReadOnlyList<AssignedTopic> Assignment);

/// <summary>What a member reads of one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">The partitions.</param>
internal sealed record AssignedTopic(string Topic, IReadOnlyList<int> Partitions);

/// <summary>Where a consumer group is in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CommittedOffset">The next offset that it reads.</param>
/// <param name="EndOffset">The partition's high watermark.</param>
/// <param name="Lag">The difference.</param>
/// <param name="Member">The id of the member that reads it.</param>
internal sealed record GroupPosition(string Topic, int Partition, Int64Text? CommittedOffset, Int64Text? EndOffset, long? Lag, string? Member);
