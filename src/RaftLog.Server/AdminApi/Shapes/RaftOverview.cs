namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The Raft groups of a cluster.</summary>
/// <param name="Metadata">The group that keeps the metadata.</param>
/// <param name="Elections">What each broker has counted since its start.</param>
/// <param name="Items">A page of the partitions.</param>
/// <param name="Total">How many partitions pass the filters, on all pages.</param>
/// <param name="NextPageToken">The pageToken of the next page; null on the last.</param>
/// <param name="Missing">What the answer lacks.</param>
internal sealed record RaftOverview(
    MetadataGroup Metadata, IReadOnlyList<ElectionCounts> Elections, IReadOnlyList<PartitionDetail> Items, int Total, string? NextPageToken, IReadOnlyList<Gap> Missing);

/// <summary>The metadata group, as the broker that answers knows it.</summary>
/// <param name="Leader">The controller.</param>
/// <param name="Term">The term in force.</param>
/// <param name="CommitIndex">The last committed index.</param>
/// <param name="Members">Voters and learners.</param>
internal sealed record MetadataGroup(int? Leader, int Term, Int64Text CommitIndex, IReadOnlyList<MetadataMember> Members);

/// <summary>A member of the metadata group. Its figures are null when it did not answer.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Role">What it is in the group.</param>
/// <param name="Term">The term it is in.</param>
/// <param name="LastIndex">The last index of its log.</param>
/// <param name="Lag">By how many entries that is behind the leader's.</param>
internal sealed record MetadataMember(int Broker, MemberRole Role, int? Term, Int64Text? LastIndex, long? Lag);

/// <summary>The elections of all Raft groups on one broker.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Won">Elections that it won.</param>
/// <param name="Lost">Elections in which it was a candidate, and did not.</param>
/// <param name="LeaderChanges">Times that one of its groups got another leader.</param>
internal sealed record ElectionCounts(int Broker, long Won, long Lost, long LeaderChanges);
