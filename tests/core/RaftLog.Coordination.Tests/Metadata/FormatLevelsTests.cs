using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class FormatLevelsTests
{
    [Fact]
    public void Every_record_type_has_a_level() =>
        Assert.All(Enum.GetValues<MetadataRecordType>().Skip(1), static type =>
            Assert.InRange(FormatLevels.Of(type), ClusterFeatures.FormatLevelMin, ClusterFeatures.FormatLevelMax)
        );

    /// <summary>
    /// The counts are those of the releases. If a new config changes one, declare that config
    /// <c>Since</c> a new level.
    /// </summary>
    [Theory]
    [InlineData(5, 37, 66, 0)]
    [InlineData(6, 41, 75, 15)]
    [InlineData(7, 42, 75, 15)]
    [InlineData(8, 42, 75, 15)]
    public void A_released_level_never_gains_a_config(int level, int topicConfigs, int brokerConfigs, int groupConfigs)
    {
        Assert.Equal(
            (topicConfigs, brokerConfigs, groupConfigs),
            (
                Count(TopicConfigs.Registry.Definitions),
                Count(BrokerConfigs.Registry.Definitions.Where(static config => config.IsDynamic)),
                level < ClusterFeatures.SharesLevel ? 0 : Count(GroupConfigs.Registry.Definitions)
            )
        );

        int Count(IEnumerable<ConfigDefinition> configs) =>
            configs.Count(config => FormatLevels.OfConfig(config.Name) <= level);
    }

    [Theory]
    [InlineData(ConfigResourceType.Topic, "t", "errors.deadletterqueue.group.enable", "true")]
    [InlineData(ConfigResourceType.Topic, "t", "raftlog.share.scheduling.enable", "true")]
    [InlineData(ConfigResourceType.Topic, "t", "share.retention.policy", "wait")]
    [InlineData(ConfigResourceType.Group, "g", GroupConfigs.ShareExpiryMs, "1000")]
    [InlineData(ConfigResourceType.Broker, "1", OperationsConfigs.MaintenanceMode, "true")]
    [InlineData(ConfigResourceType.Broker, "", OperationsConfigs.BalancerEnable, "true")]
    public void A_config_is_rejected_until_every_broker_knows_it(
        ConfigResourceType type,
        string resource,
        string name,
        string value
    )
    {
        var level = FormatLevels.OfConfig(name);
        var controller = new Controller(1, ClusterFeatures.FormatLevelMax);
        controller.Create("t");

        Upgrade(level - 1);
        Assert.EndsWith(
            $"level {level - 1}. First upgrade or unregister these brokers: 1.",
            Set().Message,
            StringComparison.Ordinal
        );
        Upgrade(level);
        Assert.Equal(ErrorCode.None, Set().Error);

        void Upgrade(int max) =>
            controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(1) with { FormatLevelMax = max }));

        AlterConfigsResult Set() =>
            controller.Run(
                controller.Machine.DecideIncrementalAlterConfigs(
                    [new(new(type, resource), [new(ConfigOperation.Set, name, value)])],
                    false
                )
            )[0];
    }

    [Fact]
    public void At_a_held_level_the_error_names_the_command_and_one_request_raises_level_and_features()
    {
        var machine = new Controller(1, ClusterFeatures.FormatLevelMax).Machine;
        machine.Replay(machine.DecideRegisterBroker(Controller.Broker(1) with { FormatLevelMax = 6 }).Records);
        Assert.EndsWith(
            "raftlog cluster features upgrade raftlog.format.level",
            machine.Image.CheckFormatLevel(6, "X"),
            StringComparison.Ordinal
        );

        var decision = machine.DecideUpdateFeatures(
            [new(ClusterFeatures.ShareVersion, 1), new(ClusterFeatures.FormatLevelFeature, 6)],
            false
        );
        machine.Replay(decision.Records);

        Assert.Equal((6, 1), (machine.Image.FormatLevel, machine.Image.Features[ClusterFeatures.ShareVersion]));
        Assert.DoesNotContain(ClusterFeatures.FormatLevelFeature, machine.Image.Features.Keys);
    }
}
