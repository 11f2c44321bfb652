using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Tests;

/// <summary>Controller decisions that set up brokers and partitions which exist only in the metadata.</summary>
internal static class TestDecisions
{
    /// <summary>Registers another broker. A different disk number simulates a wiped data directory.</summary>
    internal static Func<MetadataMachine, Decision<MetadataResult>> Register(
        int id,
        string listener,
        string? rack = null,
        byte disk = 1
    ) =>
        machine =>
            machine.DecideRegisterBroker(
                new BrokerImage
                {
                    Id = new NodeId(id),
                    NodeUuid = new Guid(id, 0, 0, 0, 0, 0, 0, 0, 0, 0, disk),
                    Endpoints = [new BrokerEndpoint(listener, $"broker{id}.test", 19090 + id, "PLAINTEXT")],
                    Rack = rack,
                    FormatLevelMin = ClusterFeatures.FormatLevelMin,
                    FormatLevelMax = ClusterFeatures.FormatLevelMax,
                }
            );

    /// <summary>Creates a topic on given brokers, one list per partition.</summary>
    internal static Func<MetadataMachine, Decision<ImmutableArray<CreateTopicResult>>> CreateOn(
        string name,
        params int[][] replicas
    )
    {
        var topic = new NewTopic
        {
            Name = name,
            Id = RandomSource.System.NewTopicId(),
            Assignments = [.. replicas.Select(static (brokers, index) => new ReplicaAssignment(index, [.. brokers]))],
        };
        return machine => machine.DecideCreateTopics([topic], validateOnly: false);
    }

    /// <summary>
    /// Simulates a leader report. All assigned replicas are voters, and by default all are in the ISR.
    /// </summary>
    internal static Func<MetadataMachine, Decision<MetadataResult>> Report(
        string topic,
        int partition,
        int leader,
        int epoch,
        int[]? inSync
    ) =>
        machine =>
        {
            var known = machine.Image.TopicsByName[topic];
            var voters = known.Partitions[partition].Assignment;
            var row = new PartitionReportRow(
                known.GroupOf(partition),
                new Term(epoch),
                [.. inSync?.Select(static id => new NodeId(id)) ?? voters.Select(static voter => voter.Node)],
                voters,
                [],
                new LogIndex(1),
                known.Partitions[partition].State.ReportNumber + 1
            );
            return machine.DecideReportPartitions(new NodeId(leader), [row]);
        };
}
