using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Replication.Partitions;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>
/// One member's partitions on this broker. <see cref="ShareSessionCache"/> guards the mutable members.
/// </summary>
internal sealed class ShareSession(string groupId, string memberId, ClientIdentity connection)
{
    internal string GroupId => groupId;

    internal string MemberId => memberId;

    /// <summary>The connection that opened the session. The session ends with it.</summary>
    internal ClientIdentity Connection => connection;

    internal int NextEpoch { get; set; } = 1;

    internal PartitionSet Partitions { get; set; } = PartitionSet.Empty;

    /// <summary>The number of fetches, by which the partitions take turns at being first.</summary>
    internal int Fetches { get; set; }

    /// <summary>The partitions in which the member may hold locks, including forgotten partitions.</summary>
    internal HashSet<Partition> Locking { get; init; } = [];

    /// <summary>The latest request, whose wait ends when the next request arrives.</summary>
    internal IPendingWork? Request { get; set; }
}
