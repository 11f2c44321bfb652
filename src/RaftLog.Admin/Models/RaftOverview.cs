namespace RaftLog.Admin.Models;

/// <summary>The Raft groups of a cluster.</summary>
/// <param name="Metadata">The metadata Raft group.</param>
/// <param name="Elections">Each broker's election counters since startup.</param>
/// <param name="Items">A page of the partitions.</param>
/// <param name="Total">The number of partitions that match the filters, across all pages.</param>
/// <param name="NextPageToken">The pageToken of the next page; null on the last.</param>
/// <param name="Missing">The data missing from this response.</param>
internal sealed record RaftOverview(
    MetadataGroup Metadata,
    IReadOnlyList<ElectionCounts> Elections,
    IReadOnlyList<PartitionDetail> Items,
    int Total,
    string? NextPageToken,
    IReadOnlyList<Gap> Missing
);

/// <summary>The metadata group, as seen by the responding broker.</summary>
/// <param name="Leader">The controller.</param>
/// <param name="Term">The current term.</param>
/// <param name="CommitIndex">The last committed index.</param>
/// <param name="Members">Voters and learners.</param>
internal sealed record MetadataGroup(
    int? Leader,
    int Term,
    Int64Text CommitIndex,
    IReadOnlyList<MetadataMember> Members
);

/// <summary>A member of the metadata group. Its term, index and lag are null if it did not respond.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Role">The member's Raft role.</param>
/// <param name="Term">The member's current term.</param>
/// <param name="LastIndex">The last index of the member's log.</param>
/// <param name="Lag">The number of entries by which the member trails the leader.</param>
internal sealed record MetadataMember(int Broker, MemberRole Role, int? Term, Int64Text? LastIndex, long? Lag);

/// <summary>The elections of all Raft groups on one broker.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Won">Elections that the broker won.</param>
/// <param name="Lost">Elections that the broker lost as a candidate.</param>
/// <param name="LeaderChanges">Leader changes in the broker's Raft groups.</param>
internal sealed record ElectionCounts(int Broker, long Won, long Lost, long LeaderChanges);
