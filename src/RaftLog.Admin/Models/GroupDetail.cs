namespace RaftLog.Admin.Models;

/// <summary>A consumer group with its members and positions.</summary>
/// <param name="Id">The group.id.</param>
/// <param name="Type">The group protocol: classic, consumer or share.</param>
/// <param name="State">The Kafka group state, such as Stable.</param>
/// <param name="Coordinator">The broker id of the group coordinator.</param>
/// <param name="Assignor">The partition assignor.</param>
/// <param name="Lag">The total lag; null unless it is known exactly.</param>
/// <param name="Members">The group's members.</param>
/// <param name="Positions">Each partition that is assigned, or has a committed offset.</param>
/// <param name="Missing">The data missing from this response.</param>
/// <param name="LagRange">The bounds of the total lag; null if the group has no partition.</param>
/// <param name="LagMs">The bounds of the oldest unread record's age.</param>
/// <param name="Warnings">A warning if unread records are close to the retention limit.</param>
/// <param name="DeadLetters">Only for a share group that has a dead-letter topic.</param>
internal sealed record GroupDetail(
    string Id,
    string Type,
    string State,
    int Coordinator,
    string? Assignor,
    long? Lag,
    IReadOnlyList<GroupMember> Members,
    IReadOnlyList<GroupPosition> Positions,
    IReadOnlyList<Gap> Missing,
    CountRange? LagRange = null,
    CountRange? LagMs = null,
    IReadOnlyList<string>? Warnings = null,
    DeadLetters? DeadLetters = null
);

/// <summary>A member of a consumer group.</summary>
/// <param name="Id">The member id.</param>
/// <param name="InstanceId">The member's group.instance.id.</param>
/// <param name="ClientId">The member's client.id.</param>
/// <param name="Host">The member's host.</param>
/// <param name="Assignment">The assigned partitions.</param>
internal sealed record GroupMember(
    string Id,
    string? InstanceId,
    string ClientId,
    string Host,
    IReadOnlyList<AssignedTopic> Assignment
);

/// <summary>A member's assigned partitions in one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">The partitions.</param>
internal sealed record AssignedTopic(string Topic, IReadOnlyList<int> Partitions);

/// <summary>A consumer group's position in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CommittedOffset">The next offset that the group will read.</param>
/// <param name="EndOffset">The partition's high watermark.</param>
/// <param name="Lag">The offsets that the group can still read; null unless that is known exactly.</param>
/// <param name="Member">The id of the assigned member.</param>
/// <param name="Queue">
/// Only in a share group, where the committed offset is the start offset and the lag counts the unfinished records.
/// </param>
/// <param name="LagRange">
/// The bounds of the lag. Without a committed offset, they are 0 and the partition's size.
/// </param>
/// <param name="LagMs">The bounds of the oldest unread record's age.</param>
/// <param name="RetentionUsed">The share of its retention that this record has used; 1 at its deletion.</param>
internal sealed record GroupPosition(
    string Topic,
    int Partition,
    Int64Text? CommittedOffset,
    Int64Text? EndOffset,
    long? Lag,
    string? Member,
    QueuePartition? Queue = null,
    CountRange? LagRange = null,
    CountRange? LagMs = null,
    double? RetentionUsed = null
);
