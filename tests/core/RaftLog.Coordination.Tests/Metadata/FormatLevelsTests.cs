using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class FormatLevelsTests
{
    private const short Next = ClusterFeatures.FormatLevelMax + 1;

    [Fact]
    public void Every_record_type_has_a_level() =>
        Assert.All(Enum.GetValues<MetadataRecordType>().Skip(1), static type =>
            Assert.InRange(FormatLevels.Of(type), ClusterFeatures.FormatLevelMin, ClusterFeatures.FormatLevelMax)
        );

    /// <summary>
    /// The counts are those of the previous release. If new code changes one, give the record type or the config a new
    /// level.
    /// </summary>
    [Fact]
    public void The_released_level_gains_no_record_type_and_no_config()
    {
        const int Level = ClusterFeatures.FormatLevelMin;

        Assert.Equal(
            (36, 42, 75, 17),
            (
                Enum.GetValues<MetadataRecordType>().Skip(1).Count(static type => FormatLevels.Of(type) <= Level),
                Count(TopicConfigs.Registry.Definitions),
                Count(BrokerConfigs.Registry.Definitions.Where(static config => config.IsDynamic)),
                Count(GroupConfigs.Registry.Definitions)
            )
        );

        static int Count(IEnumerable<ConfigDefinition> configs) =>
            configs.Count(static config => FormatLevels.OfConfig(config.Name) <= Level);
    }

    [Fact]
    public void Below_the_lowest_level_every_record_has_to_follow_the_raise()
    {
        var image = new Controller().Image with { FormatLevel = ClusterFeatures.FormatLevelMin - 1 };
        MetadataRecord fence = new FenceBrokerRecord(new(1), true);

        Assert.Same(fence, FormatLevels.FindPremature(image, [fence]));
        Assert.Null(FormatLevels.FindPremature(image, [new FormatLevelRecord(ClusterFeatures.FormatLevelMin), fence]));
    }

    [Theory]
    [InlineData(ConfigResourceType.Topic, "t", "share.retention.policy", "wait")]
    [InlineData(ConfigResourceType.Group, "g", GroupConfigs.ShareExpiryMs, "1000")]
    [InlineData(ConfigResourceType.Broker, "1", OperationsConfigs.MaintenanceMode, "true")]
    [InlineData(ConfigResourceType.Broker, "", OperationsConfigs.BalancerEnable, "true")]
    public void A_config_is_rejected_below_its_level(
        ConfigResourceType type,
        string resource,
        string name,
        string value
    )
    {
        var level = FormatLevels.OfConfig(name);
        var controller = new Controller();
        controller.Create("t");
        var image = controller.Image;

        Assert.Contains($"{name} needs format level {level}", SetAt(level - 1).Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.None, SetAt(level).Error);

        AlterConfigsResult SetAt(int current)
        {
            controller.Machine.ResetTo(image with { FormatLevel = current });
            return controller
                .Machine.DecideIncrementalAlterConfigs(
                    [new(new(type, resource), [new(ConfigOperation.Set, name, value)])],
                    false
                )
                .Result[0];
        }
    }

    [Fact]
    public void The_error_names_the_brokers_to_upgrade_and_then_the_command_that_raises_the_level()
    {
        var machine = new Controller(1, formatLevelMax: Next).Machine;
        AssertAdvice("First upgrade or unregister these brokers: 1.");
        machine.Replay(machine.DecideRegisterBroker(Controller.Broker(1) with { FormatLevelMax = Next }).Records);
        AssertAdvice("raftlog cluster features upgrade raftlog.format.level");

        var decision = machine.DecideUpdateFeatures(
            [new(ClusterFeatures.ShareVersion, 0), new(ClusterFeatures.FormatLevelFeature, Next)],
            false
        );
        machine.Replay(decision.Records);

        Assert.Null(machine.Image.CheckFormatLevel(Next, "X"));
        Assert.Equal(0, machine.Image.Features.GetValueOrDefault(ClusterFeatures.ShareVersion));
        Assert.DoesNotContain(ClusterFeatures.FormatLevelFeature, machine.Image.Features.Keys);

        void AssertAdvice(string advice) =>
            Assert.EndsWith(advice, machine.Image.CheckFormatLevel(Next, "X"), StringComparison.Ordinal);
    }
}
