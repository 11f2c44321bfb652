using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class ClusterTests
{
    private const int Level = ClusterFeatures.FormatLevelMax;

    [Fact]
    public void A_cluster_is_formed_once()
    {
        var controller = new Controller();

        Assert.Equal(Level, controller.Image.FormatLevel);
        Assert.Equal(29, controller.Image.Features["metadata.version"]);
        Assert.Equal(1, controller.Image.Features["group.version"]);
        Assert.Equal(3, controller.Image.FeaturesEpoch);
        Assert.Empty(controller.Machine.DecideForm().Records);
    }

    [Fact]
    public void Founding_brokers_are_the_target_voters_until_reconfigured()
    {
        var controller = new Controller();
        Assert.Empty(controller.Image.MetadataVoters);
        var formed = new MetadataMachine(
            new ConfigLookup(new NodeId(1), StaticConfigs.Create(new Dictionary<string, string>(), out _))
        );
        formed.Replay(formed.DecideForm([1, 2, 3]).Records);
        Assert.Equal([1, 2, 3], formed.Image.MetadataVoters);

        controller.Run(controller.Machine.DecideSetMetadataVoters([1]));
        Assert.Equal([1], controller.Image.MetadataVoters);
        Assert.Empty(controller.Machine.DecideSetMetadataVoters([1]).Records);
        Assert.Equal(ErrorCode.InvalidRequest, controller.Machine.DecideSetMetadataVoters([]).Result.Error);
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, controller.Machine.DecideSetMetadataVoters([1, 77]).Result.Error);
    }

    [Fact]
    public void An_unchanged_broker_registration_writes_nothing()
    {
        var controller = new Controller();

        Assert.Empty(controller.Machine.DecideRegisterBroker(Controller.Broker(1)).Records);
        Assert.Single(controller.Machine.DecideRegisterBroker(Controller.Broker(1, rack: "moved")).Records);
    }

    [Fact]
    public void The_id_of_a_live_broker_cannot_be_registered_from_another_data_directory()
    {
        var controller = new Controller();
        var outsider = Controller.Broker(1, uuid: 9);

        Assert.Equal(
            ErrorCode.DuplicateBrokerRegistration,
            controller.Machine.DecideRegisterBroker(outsider).Result.Error
        );

        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(1), fenced: true));
        Assert.True(controller.Run(controller.Machine.DecideRegisterBroker(outsider)).Succeeded);
        Assert.Equal(outsider.NodeUuid, controller.Image.Brokers[1].NodeUuid);
    }

    [Fact]
    public void A_wiped_broker_is_no_longer_a_voter_of_its_former_partitions()
    {
        var controller = new Controller();
        controller.Create("t");
        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(1), fenced: true));
        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(1, uuid: 9)));

        Assert.NotEqual(controller.Image.Brokers[1].Identity, controller.Topic("t").Partitions[0].InitialVoters[0]);
    }

    [Fact]
    public void A_broker_that_cannot_run_the_clusters_format_is_refused()
    {
        var controller = new Controller();

        var result = controller
            .Machine.DecideRegisterBroker(
                Controller.Broker(2) with
                {
                    FormatLevelMin = Level + 1,
                    FormatLevelMax = Level + 2,
                }
            )
            .Result;

        Controller.AssertRefused(
            ErrorCode.UnsupportedVersion,
            $"Broker 2 supports format levels {Level + 1} to {Level + 2}; this cluster is at {Level}. Start it with the release that the other brokers run.",
            result.Error,
            result.Message
        );
    }

    [Fact]
    public void Fencing_an_unknown_broker_is_refused_and_fencing_twice_writes_once()
    {
        var controller = new Controller();

        Assert.Equal(
            ErrorCode.BrokerIdNotRegistered,
            controller.Machine.DecideFenceBroker(new NodeId(5), true).Result.Error
        );
        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(1), true));
        Assert.True(controller.Image.Brokers[1].IsFenced);
        Assert.Empty(controller.Machine.DecideFenceBroker(new NodeId(1), true).Records);
    }

    [Fact]
    public void Endpoints_are_found_by_listener()
    {
        var broker = new Controller().Image.Brokers[1];

        Assert.Equal("node1", broker.FindEndpoint("internal")?.Host);
        Assert.Null(broker.FindEndpoint("none"));
    }

    [Fact]
    public void Producer_ids_are_never_given_twice()
    {
        var controller = new Controller(2);

        var blocks = Enumerable
            .Range(0, 4)
            .Select(i =>
                controller.Run(controller.Machine.DecideAllocateProducerIds(new NodeId(1 + (i % 2)), (ulong)i))
            )
            .ToList();

        Assert.Equal([0, 1000, 2000, 3000], blocks.Select(b => b.FirstId - blocks[0].FirstId));
        Assert.All(blocks, static b => Assert.Equal((ErrorCode.None, 1000), (b.Error, b.Count)));
        Assert.Equal(
            ErrorCode.BrokerIdNotRegistered,
            controller.Machine.DecideAllocateProducerIds(new NodeId(9), 0).Result.Error
        );
    }

    [Theory]
    [InlineData(0, 0UL)]
    [InlineData(0, ulong.MaxValue)]
    [InlineData(5000, 7UL)]
    public void Producer_ids_start_above_those_of_Kafka_and_below_those_of_a_recovery(long allocated, ulong random)
    {
        var machine = new Controller(1).Machine;
        if (allocated > 0)
            machine.Replay(new AllocateProducerIdsRecord(new NodeId(1), allocated));

        var block = machine.DecideAllocateProducerIds(new NodeId(1), random).Result;

        var recovery = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds() * 1000;
        Assert.InRange(block.FirstId, 100L * int.MaxValue, recovery);
    }

    [Fact]
    public void Only_supported_levels_of_supported_features_are_finalized()
    {
        var machine = new Controller().Machine;

        Assert.Equal(
            ErrorCode.None,
            machine.DecideUpdateFeatures([new("metadata.version", 29)], false).Result[0].Error
        );
        var newer = machine.DecideUpdateFeatures([new("metadata.version", 30), new("metadata.version", 29)], false);
        Controller.AssertRefused(
            ErrorCode.InvalidUpdateVersion,
            "Invalid update version 30 for feature metadata.version: this cluster only supports versions 29-29.",
            newer.Result[0].Error,
            newer.Result[0].Message
        );
        Assert.Empty(newer.Records);
        var unknown = machine.DecideUpdateFeatures([new("streams.version", 1)], false).Result[0];
        Assert.Equal(ErrorCode.InvalidUpdateVersion, unknown.Error);
        Assert.Single(machine.DecideUpdateFeatures([new("group.version", 0)], false).Records);
        Assert.Equal(
            ErrorCode.InvalidUpdateVersion,
            machine.DecideUpdateFeatures([new("group.version", 2)], false).Result[0].Error
        );
    }

    [Fact]
    public void The_format_level_rises_with_the_last_broker_that_can_run_it_and_never_falls()
    {
        var controller = new Controller(brokers: 3, formatLevelMax: Level + 2);
        for (var id = 1; id <= 3; id++)
        {
            Assert.Equal(Level, controller.Image.FormatLevel);
            Assert.True(
                controller
                    .Run(
                        controller.Machine.DecideRegisterBroker(
                            Controller.Broker(id) with
                            {
                                FormatLevelMax = id == 2 ? Level + 1 : Level + 2,
                            }
                        )
                    )
                    .Succeeded
            );
        }

        Assert.Equal(Level + 1, controller.Image.FormatLevel);
        Assert.Equal(
            ErrorCode.UnsupportedVersion,
            controller.Machine.DecideRegisterBroker(Controller.Broker(1)).Result.Error
        );
        controller.Run(controller.Machine.DecideUnregisterBroker(new NodeId(2)));
        Assert.Equal(Level + 2, controller.Image.FormatLevel);
    }

    [Fact]
    public void A_controller_of_an_older_release_raises_the_format_level_no_further_than_it_can_follow()
    {
        var controller = new Controller();

        controller.Run(
            controller.Machine.DecideRegisterBroker(Controller.Broker(1) with { FormatLevelMax = Level + 1 })
        );

        Assert.Equal(Level, controller.Image.FormatLevel);
    }

    [Fact]
    public void A_deposed_leader_reverts_to_the_committed_state()
    {
        var controller = new Controller();
        var committed = controller.Image;
        controller.Machine.Replay(
            controller.Machine.DecideCreateTopics([controller.New("speculative")], false).Records
        );
        Assert.True(controller.Image.TryGetTopic("speculative", out _));

        controller.Machine.ResetTo(committed);

        Assert.False(controller.Image.TryGetTopic("speculative", out _));
    }

    [Fact]
    public void An_inconsistent_record_stops_the_replica_and_leaves_its_image_unchanged()
    {
        var controller = new Controller();
        var before = controller.Image;
        var records = controller.Machine.DecideCreateTopics([controller.New("t")], false).Records;

        Assert.Throws<InvariantBrokenException>(() => controller.Machine.Replay(records.AddRange(records)));

        Assert.Same(before, controller.Image);
    }

    [Fact]
    public void Ids_that_are_reserved_or_look_like_options_are_not_usable()
    {
        Assert.False(TopicNames.IsUsableId(Guid.Empty));
        Assert.False(TopicNames.IsUsableId(RaftGroupId.ClusterMetadata.TopicId));
        Assert.False(
            TopicNames.IsUsableId(new Guid([0xFB, 0xFF, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1], bigEndian: true))
        );
        Assert.True(TopicNames.IsUsableId(Controller.Id(1)));
    }

    [Fact]
    public void Topics_come_in_ordinal_order()
    {
        var controller = new Controller();
        foreach (var name in new[] { "b", "a", "B", "a-1", "_x" })
            controller.Create(name);

        Assert.Equal(["B", "_x", "a", "a-1", "b"], controller.Image.TopicsByName.Keys);
    }
}
