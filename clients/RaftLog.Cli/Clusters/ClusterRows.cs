using RaftLog.Cli.Status;
using RaftLog.Client.Connections;

namespace RaftLog.Cli.Clusters;

/// <summary>Formats cluster state for the <c>cluster</c> commands and the debug bundle.</summary>
internal static class ClusterRows
{
    internal static string AddressOf(BrokerDescription broker) =>
        new BrokerAddress(broker.Host, broker.Port).ToString();

    internal static Row Status(ClusterStateSnapshot snapshot) =>
        new()
        {
            { "clusterId", snapshot.Cluster.ClusterId },
            { "health", new Diagnosis(snapshot).Health },
            { "controller", snapshot.Controller },
            { "topics", snapshot.Topics.Count, ColumnVisibility.Wide },
            { "partitions", snapshot.Partitions.Count(), ColumnVisibility.Wide },
            { "userTopics", snapshot.Topics.Count(static topic => !topic.IsInternal) },
            { "userPartitions", snapshot.Topics.Sum(static topic => topic.IsInternal ? 0 : topic.Partitions.Count) },
            { "stale", snapshot.Controller is null, ColumnVisibility.Wide },
            { "moving", snapshot.Reassignments?.Count },
            { "brokers", Cell.Table(Nodes(snapshot)) },
        };

    internal static IEnumerable<Row> Nodes(ClusterStateSnapshot snapshot) =>
        snapshot.Cluster.Brokers.Select(broker =>
        {
            var directories = snapshot.LogDirs.GetValueOrDefault(broker.Id);
            return new Row
            {
                { "id", broker.Id },
                { "address", AddressOf(broker) },
                {
                    "state",
                    snapshot.IsDown(broker) ? "down"
                    : directories is null ? "silent"
                    : "up"
                },
                { "votes", snapshot.Quorum?.Voters.Any(voter => voter.Id == broker.Id) },
                { "leaders", snapshot.Partitions.Count(p => p.State.Leader == broker.Id) },
                { "replicas", snapshot.Partitions.Count(p => p.State.Replicas.Contains(broker.Id)) },
                {
                    "sizeBytes",
                    Cell.Bytes(
                        directories?.Sum(static directory =>
                            directory.Replicas.Values.Sum(static replica => replica.Bytes)
                        )
                    )
                },
                { "freeBytes", Cell.Bytes(directories?.Min(static directory => directory.UsableBytes)) },
                { "rack", broker.Rack, ColumnVisibility.Wide },
                { "maintenance", snapshot.Status.FindBroker(broker.Id)?.IsInMaintenance, ColumnVisibility.Wide },
                {
                    "directories",
                    Cell.List(directories?.Select(static directory => directory.Path) ?? []),
                    ColumnVisibility.Wide
                },
            };
        });

    internal static Row Raft(QuorumDescription quorum)
    {
        var end = quorum.Voters.Select(static voter => voter.LogEndOffset).Append(quorum.HighWatermark).Max();
        var members = quorum
            .Voters.Select(voter => RowOf(voter, voter.Id == quorum.Leader ? "leader" : "voter"))
            .Concat(quorum.Observers.Select(observer => RowOf(observer, "observer")));
        return new Row
        {
            { "leader", quorum.Leader },
            { "term", quorum.LeaderEpoch },
            { "highWatermark", quorum.HighWatermark },
            { "members", Cell.Table(members) },
        };

        Row RowOf(QuorumMember member, string role) =>
            new()
            {
                { "id", member.Id },
                { "role", role },
                { "logEndOffset", member.LogEndOffset < 0 ? null : (long?)member.LogEndOffset },
                { "lag", member.LogEndOffset < 0 ? null : (long?)Math.Max(0, end - member.LogEndOffset) },
                { "keepsUp", VoterPlanner.IsCaughtUp(quorum, member) },
                { "directoryId", member.DirectoryId, ColumnVisibility.Wide },
            };
    }

    internal static IEnumerable<Row> Features(IReadOnlyDictionary<string, FeatureDescription> features) =>
        features
            .OrderBy(static feature => feature.Key, StringComparer.Ordinal)
            .Select(static feature => new Row
            {
                { "name", feature.Key },
                { "level", feature.Value.Level },
                { "levelMin", feature.Value.LevelMin },
                { "levelMax", feature.Value.LevelMax },
            });

    internal static IEnumerable<Row> Reassignments(IEnumerable<KeyValuePair<TopicPartition, Reassignment>> moves) =>
        moves
            .OrderBy(static move => move.Key.Topic, StringComparer.Ordinal)
            .ThenBy(static move => move.Key.Partition)
            .Select(static move => new Row
            {
                { "topic", move.Key.Topic },
                { "partition", move.Key.Partition },
                { "replicas", Cell.List(move.Value.Replicas) },
                { "adding", Cell.List(move.Value.Adding) },
                { "removing", Cell.List(move.Value.Removing) },
            });
}
