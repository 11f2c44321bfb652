using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Tests.Metadata;

/// <summary>The replication factor of a topic whose creator has chosen none.</summary>
public sealed class DefaultReplicationTests
{
    [Theory]
    [InlineData(3, 3, 3)]
    [InlineData(5, 5, 3)]
    [InlineData(3, 2, 2)]
    [InlineData(3, 1, 1)]
    [InlineData(2, 3, 1)]
    [InlineData(1, 3, 1)]
    public void A_cluster_of_three_seeds_uses_three_replicas_as_far_as_it_can(int seeds, int brokers, int expected) =>
        Assert.Equal(expected, FactorIn(Form(seeds, brokers)));

    [Fact]
    public void Brokers_that_are_still_fenced_after_a_restart_get_their_replicas()
    {
        var machine = Form(3, 3);
        Run(machine, machine.DecideFenceBroker(new NodeId(2), true));
        Run(machine, machine.DecideFenceBroker(new NodeId(3), true));

        Assert.Equal(3, FactorIn(machine));
    }

    [Fact]
    public void A_configured_default_wins() => Assert.Equal(1, FactorIn(Form(3, 3, configured: "1")));

    [Fact]
    public void An_upgraded_cluster_keeps_its_default()
    {
        var upgraded = Form(3, 3);
        upgraded.ResetTo(upgraded.Image with { FormatLevel = 9, ReplicatesByDefault = false });

        Run(upgraded, upgraded.DecideRaiseFormatLevel());

        Assert.Equal((ClusterFeatures.FormatLevelMax, 1), (upgraded.Image.FormatLevel, FactorIn(upgraded)));
    }

    [Fact]
    public void A_snapshot_keeps_the_default()
    {
        var restored = MetadataReplay.Apply(MetadataImage.Empty, MetadataSnapshot.RecordsOf(Form(3, 3).Image));

        Assert.True(restored.ReplicatesByDefault);
    }

    [Fact]
    public void A_topic_gets_fewer_replicas_if_the_brokers_have_no_memory_for_three()
    {
        var machine = new MetadataMachine(new(new NodeId(1), StaticConfigs.Empty))
        {
            Limits = new() { ReplicasPerBrokerMax = 1 },
        };
        machine.ResetTo(Form(3, 3).Image);

        Assert.Equal(1, FactorIn(machine, partitions: 3));
    }

    private static MetadataMachine Form(int seeds, int brokers, string? configured = null)
    {
        var statics = configured is null
            ? StaticConfigs.Empty
            : StaticConfigs.Create([new(BrokerConfigs.DefaultReplicationFactor, configured)], out _);
        var machine = new MetadataMachine(new(new NodeId(1), statics));
        Run(machine, machine.DecideForm([.. Enumerable.Range(1, seeds)]));
        for (var id = 1; id <= brokers; id++)
            Run(machine, machine.DecideRegisterBroker(Controller.Broker(id)));
        return machine;
    }

    private static void Run<T>(MetadataMachine machine, Decision<T> decision) =>
        machine.ResetTo(MetadataReplay.Apply(machine.Image, decision.Records));

    private static int FactorIn(MetadataMachine machine, int partitions = 1) =>
        machine
            .DecideCreateTopics(
                [
                    new()
                    {
                        Name = "t",
                        Id = Controller.Id(1),
                        Partitions = partitions,
                        ReplicationFactor = -1,
                    },
                ],
                validateOnly: false
            )
            .Result[0]
            .ReplicationFactor;
}
