using RaftLog.Server.Cluster;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Fetch;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>The services that a <see cref="ShareOperation"/> uses.</summary>
internal sealed record ShareDependencies(
    FetchDependencies Fetch,
    IPartitionLookup Partitions,
    ShareStateService States,
    ShareSessionCache Sessions
);
