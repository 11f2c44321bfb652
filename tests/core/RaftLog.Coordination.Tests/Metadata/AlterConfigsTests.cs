using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using static RaftLog.Coordination.Metadata.ConfigOperation;

namespace RaftLog.Coordination.Tests.Metadata;

public class AlterConfigsTests
{
    private static readonly ConfigResource Topic = ConfigResource.Topic("t");

    [Fact]
    public void Set_and_delete_change_only_what_they_name()
    {
        var controller = WithTopic();

        controller.Alter(Topic, (Set, "retention.ms", "1000"), (Set, "segment.bytes", "65536"));
        controller.Alter(Topic, (Delete, "retention.ms", null), (Set, "segment.bytes", "131072"));

        Assert.Null(controller.Config("t", "retention.ms"));
        Assert.Equal("131072", controller.Config("t", "segment.bytes"));
    }

    [Fact]
    public void Append_and_subtract_work_on_the_list_in_effect()
    {
        var controller = WithTopic();

        controller.Alter(Topic, (Append, "cleanup.policy", "compact"));
        Assert.Equal("delete,compact", controller.Config("t", "cleanup.policy"));
        controller.Alter(Topic, (Append, "cleanup.policy", "compact,delete"));
        Assert.Equal("delete,compact", controller.Config("t", "cleanup.policy"));
        controller.Alter(Topic, (Subtract, "cleanup.policy", "delete"));
        Assert.Equal("compact", controller.Config("t", "cleanup.policy"));
    }

    [Theory]
    [InlineData(Append, "APPEND")]
    [InlineData(Subtract, "SUBTRACT")]
    public void Only_lists_can_be_appended_to(Coordination.Metadata.ConfigOperation operation, string verb)
    {
        var result = WithTopic().Alter(Topic, (operation, "retention.ms", "1"));

        Controller.AssertRefused(
            ErrorCode.InvalidConfig,
            $"Can't {verb} to key retention.ms because its type is not LIST.",
            result.Error,
            result.Message
        );
    }

    [Fact]
    public void An_invalid_change_fails_all_changes_of_its_resource_and_no_others()
    {
        var controller = WithTopic();
        controller.Create("u");

        var results = controller.Run(
            controller.Machine.DecideIncrementalAlterConfigs(
                [
                    new(Topic, [new(Set, "retention.ms", "1000"), new(Set, "segment.bytes", "-1")]),
                    new(ConfigResource.Topic("u"), [new(Set, "retention.ms", "2000")]),
                ],
                false
            )
        );

        Controller.AssertRefused(
            ErrorCode.InvalidConfig,
            "Invalid value -1 for configuration segment.bytes: Value must be at least 1024",
            results[0].Error,
            results[0].Message
        );
        Assert.Null(controller.Config("t", "retention.ms"));
        Assert.Equal("2000", controller.Config("u", "retention.ms"));
    }

    [Fact]
    public void Invalid_requests_are_rejected()
    {
        var controller = WithTopic();
        Refused(
            Topic,
            ErrorCode.InvalidRequest,
            "Error due to duplicate config keys",
            (Set, "retention.ms", "1"),
            (Delete, "retention.ms", null)
        );
        Refused(
            Topic,
            ErrorCode.InvalidRequest,
            "Null value not supported for : retention.ms",
            (Set, "retention.ms", null)
        );
        Refused(
            Topic,
            ErrorCode.InvalidRequest,
            "Unknown operations type 9",
            ((Coordination.Metadata.ConfigOperation)9, "retention.ms", "1")
        );
        Refused(
            Topic,
            ErrorCode.InvalidConfig,
            "Unknown topic config name: retention.msec. Did you mean retention.ms?",
            (Set, "retention.msec", "1")
        );
        Refused(
            Topic,
            ErrorCode.InvalidConfig,
            "Unknown topic config name: nonsense.entirely",
            (Set, "nonsense.entirely", "1")
        );
        Refused(
            ConfigResource.Topic(""),
            ErrorCode.InvalidRequest,
            "Default topic resources are not allowed.",
            (Set, "retention.ms", "1")
        );
        Refused(
            ConfigResource.Topic("none"),
            ErrorCode.UnknownTopicOrPartition,
            "The topic 'none' does not exist.",
            (Set, "retention.ms", "1")
        );
        Refused(
            new(ConfigResourceType.Broker, "x"),
            ErrorCode.InvalidRequest,
            "Unable to parse broker name as a base 10 number. It is 'x'.",
            (Set, "log.retention.ms", "1")
        );
        Refused(
            new(ConfigResourceType.Broker, "-4"),
            ErrorCode.InvalidRequest,
            "Invalid negative broker ID. It is -4.",
            (Set, "log.retention.ms", "1")
        );
        Refused(
            new(ConfigResourceType.Broker, "8"),
            ErrorCode.BrokerIdNotRegistered,
            "No broker with id 8 found.",
            (Set, "log.retention.ms", "1")
        );
        Refused(
            new((ConfigResourceType)77, "x"),
            ErrorCode.InvalidRequest,
            "Unknown resource type 77",
            (Set, "a", "1")
        );
        Refused(
            Topic,
            ErrorCode.InvalidConfig,
            "The configuration value cannot be added because it exceeds the maximum value size of 32767 bytes.",
            (Set, "leader.replication.throttled.replicas", string.Join(",", Enumerable.Repeat("0:1", 9000)))
        );

        void Refused(
            ConfigResource resource,
            ErrorCode error,
            string text,
            params (Coordination.Metadata.ConfigOperation, string, string?)[] changes
        )
        {
            var before = controller.Image;
            var result = controller.Alter(resource, changes);
            Controller.AssertRefused(error, text, result.Error, result.Message);
            Assert.Same(before, controller.Image);
        }
    }

    [Fact]
    public void Deleting_an_unknown_config_is_a_no_op()
    {
        var controller = WithTopic();

        var onTopic = controller.Alter(Topic, (Delete, "nonsense.entirely", null), (Set, "retention.ms", "1000"));
        var onBrokers = controller.Alter(
            new ConfigResource(ConfigResourceType.Broker, ""),
            (Delete, "nonsense.entirely", null)
        );

        Assert.Equal((ErrorCode.None, ErrorCode.None), (onTopic.Error, onBrokers.Error));
        Assert.Equal(["retention.ms"], controller.Topic("t").Configs.Keys);
    }

    [Fact]
    public void A_resource_given_twice_gets_one_response()
    {
        var decision = WithTopic()
            .Machine.DecideIncrementalAlterConfigs(
                [new(Topic, [new(Set, "retention.ms", "1")]), new(Topic, [new(Set, "segment.ms", "1")])],
                false
            );

        var result = Assert.Single(decision.Result);
        Controller.AssertRefused(
            ErrorCode.InvalidRequest,
            "Each resource must appear at most once.",
            result.Error,
            result.Message
        );
    }

    [Fact]
    public void Legacy_AlterConfigs_replaces_all_configs()
    {
        var controller = WithTopic();
        controller.Alter(Topic, (Set, "retention.ms", "1000"), (Set, "segment.bytes", "65536"));

        controller.Run(
            controller.Machine.DecideAlterConfigs(
                [new(Topic, [new("segment.ms", "5"), new("segment.bytes", "65536")])],
                false
            )
        );

        Assert.Equal(["segment.bytes", "segment.ms"], controller.Topic("t").Configs.Keys);
        controller.Run(controller.Machine.DecideAlterConfigs([new(Topic, [])], false));
        Assert.Empty(controller.Topic("t").Configs);
    }

    [Fact]
    public void Legacy_AlterConfigs_rejects_null()
    {
        var result = WithTopic().Machine.DecideAlterConfigs([new(Topic, [new("segment.ms", null)])], false).Result[0];

        Controller.AssertRefused(
            ErrorCode.InvalidConfig,
            "Null value not supported for topic configs: segment.ms",
            result.Error,
            result.Message
        );
    }

    [Fact]
    public void Validating_only_checks_and_writes_nothing()
    {
        var machine = WithTopic().Machine;

        var good = machine.DecideIncrementalAlterConfigs(
            [new(Topic, [new(Set, "retention.ms", "1")])],
            validateOnly: true
        );
        var bad = machine.DecideAlterConfigs([new(Topic, [new("retention.ms", "x")])], validateOnly: true);

        Assert.Equal((ErrorCode.None, 0), (good.Result[0].Error, good.Records.Length));
        Assert.Equal((ErrorCode.InvalidConfig, 0), (bad.Result[0].Error, bad.Records.Length));
    }

    [Fact]
    public void Setting_an_unchanged_value_writes_nothing_but_setting_the_default_does()
    {
        var controller = WithTopic();

        controller.Alter(Topic, (Set, "retention.ms", "604800000"));
        Assert.Equal("604800000", controller.Config("t", "retention.ms"));

        Assert.Empty(
            controller
                .Machine.DecideIncrementalAlterConfigs([new(Topic, [new(Set, "retention.ms", "604800000")])], false)
                .Records
        );
    }

    [Fact]
    public void Broker_configs_are_set_for_one_or_for_all()
    {
        var controller = WithTopic();
        controller.Alter(ConfigResource.DefaultBroker, (Set, "log.retention.ms", "1000"));
        Assert.Equal(1000, Settings(controller).Get(TopicConfigs.RetentionMs));

        controller.Alter(new(ConfigResourceType.Broker, "1"), (Set, "log.retention.ms", "2000"));
        Assert.Equal(2000, Settings(controller).Get(TopicConfigs.RetentionMs));

        controller.Alter(new(ConfigResourceType.Broker, "1"), (Delete, "log.retention.ms", null));
        Assert.Equal(1000, Settings(controller).Get(TopicConfigs.RetentionMs));
        Assert.Empty(controller.Image.BrokerConfigs);
    }

    [Fact]
    public void Read_only_broker_configs_stay_as_they_are()
    {
        var result = WithTopic().Alter(new(ConfigResourceType.Broker, "1"), (Set, "node.id", "7"));

        Controller.AssertRefused(
            ErrorCode.InvalidRequest,
            "Cannot update these configs dynamically: Set(node.id)",
            result.Error,
            result.Message
        );
    }

    /// <summary>
    /// All cluster-wide dynamic configs in Kafka 4.3's documentation, except client limits and security settings.
    /// </summary>
    [Theory]
    [InlineData(
        "background.threads=5,num.io.threads=16,num.network.threads=6,num.recovery.threads.per.data.dir=4,num.replica.fetchers=2"
    )]
    [InlineData(
        "log.cleaner.backoff.ms=1,log.cleaner.dedupe.buffer.size=1000000,log.cleaner.delete.retention.ms=5,log.cleaner.io.buffer.load.factor=0.5"
    )]
    [InlineData(
        "log.cleaner.io.buffer.size=100,log.cleaner.io.max.bytes.per.second=1.5E6,log.cleaner.max.compaction.lag.ms=5,log.cleaner.threads=0"
    )]
    [InlineData(
        "log.cleaner.min.cleanable.ratio=0.1,log.cleaner.min.compaction.lag.ms=5,log.cleanup.policy=compact,compression.type=lz4"
    )]
    [InlineData(
        "compression.gzip.level=1,compression.lz4.level=1,compression.zstd.level=1,log.flush.interval.messages=1,log.flush.interval.ms=1"
    )]
    [InlineData(
        "log.index.interval.bytes=1,log.index.size.max.bytes=4,log.local.retention.bytes=1,log.local.retention.ms=1,log.preallocate=true"
    )]
    [InlineData(
        "log.message.timestamp.after.max.ms=1,log.message.timestamp.before.max.ms=1,log.message.timestamp.type=LogAppendTime"
    )]
    [InlineData(
        "log.retention.bytes=1,log.retention.ms=1,log.roll.jitter.ms=1,log.roll.ms=1,log.segment.bytes=1048576,log.segment.delete.delay.ms=1"
    )]
    [InlineData(
        "message.max.bytes=1,min.insync.replicas=1,unclean.leader.election.enable=false,max.connections=10,max.connections.per.ip=10"
    )]
    [InlineData(
        "producer.id.expiration.ms=1,transaction.partition.verification.enable=false,group.consumer.assignment.interval.ms=1"
    )]
    [InlineData(
        "group.coordinator.cached.buffer.max.bytes=600000,share.coordinator.cached.buffer.max.bytes=600000,group.share.assignment.interval.ms=1"
    )]
    [InlineData(
        "group.streams.assignment.interval.ms=1,follower.fetch.last.tiered.offset.enable=true,remote.fetch.max.wait.ms=1,remote.log.reader.threads=1"
    )]
    [InlineData(
        "remote.list.offsets.request.timeout.ms=1,remote.log.index.file.cache.total.size.bytes=1,remote.log.manager.copier.thread.pool.size=1"
    )]
    [InlineData("remote.log.manager.copy.max.bytes.per.second=1,remote.log.manager.expiration.thread.pool.size=1")]
    [InlineData("remote.log.manager.fetch.max.bytes.per.second=1,remote.log.manager.follower.thread.pool.size=1")]
    public void Configs_that_are_dynamic_in_Kafka_can_be_altered(string configs)
    {
        var controller = WithTopic();
        foreach (var pair in configs.Split(',').Select(static config => config.Split('=')))
        {
            var result = controller.Alter(ConfigResource.DefaultBroker, (Set, pair[0], pair[1]));
            Assert.Equal(
                (ErrorCode.None, pair[1]),
                (result.Error, controller.Image.DefaultBrokerConfigs.GetValueOrDefault(pair[0]))
            );
            Assert.Equal(
                ErrorCode.None,
                controller.Alter(new(ConfigResourceType.Broker, "1"), (Set, pair[0], pair[1])).Error
            );
        }
    }

    [Theory]
    [InlineData("ssl.keystore.location")]
    [InlineData("sasl.jaas.config")]
    [InlineData("listener.name.external.ssl.keystore.location")]
    [InlineData("max.connection.creation.rate")]
    public void Unsupported_security_and_limit_settings_are_rejected_and_not_ignored(string name)
    {
        var result = WithTopic().Alter(new(ConfigResourceType.Broker, "1"), (Set, name, "1"));

        Assert.Equal(ErrorCode.InvalidRequest, result.Error);
        Assert.StartsWith(
            $"Cannot update these configs dynamically: Set({name}).",
            result.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("max.connections")]
    [InlineData("max.connections.per.ip")]
    public void A_connection_limit_low_enough_to_lock_out_the_operator_is_rejected(string name)
    {
        var controller = WithTopic();

        foreach (var value in (string[])["0", "1", "9"])
        {
            var result = controller.Alter(ConfigResource.DefaultBroker, (Set, name, value));
            Assert.Equal(
                (ErrorCode.InvalidConfig, $"Invalid value {value} for configuration {name}: Value must be at least 10"),
                (result.Error, result.Message)
            );
        }

        Assert.Equal(ErrorCode.None, controller.Alter(ConfigResource.DefaultBroker, (Set, name, "10")).Error);
    }

    [Fact]
    public void Stored_connection_limits_are_raised_to_the_minimum_but_static_limits_are_not()
    {
        var controller = new Controller(1, null, ("max.connections", "1"), ("max.connections.per.ip", "2"));
        Assert.Equal((1, 2), Limits());

        controller.Machine.Replay([
            new SetBrokerConfigsRecord(NodeId.None, [new("max.connections", "0")]),
            new SetBrokerConfigsRecord(new NodeId(1), [new("max.connections.per.ip", "1")]),
        ]);
        Assert.Equal((10, 10), Limits());
        var others = controller.Machine.DecideIncrementalAlterConfigs(
            [new(ConfigResource.DefaultBroker, [new(Set, "log.retention.ms", "3")])],
            false
        );
        Assert.Equal(ErrorCode.None, Assert.Single(others.Result).Error);

        (int, int) Limits()
        {
            var settings = controller.Lookup.BrokerSettings(controller.Image);
            return (settings.MaxConnections, settings.MaxConnectionsPerIp);
        }
    }

    /// <summary>
    /// kafka-reassign-partitions removes its throttles after every reassignment, even if unset, and fails on an unknown
    /// config.
    /// </summary>
    [Fact]
    public void Reassignment_throttles_can_be_set_and_removed()
    {
        var controller = WithTopic();
        string[] throttles =
        [
            "leader.replication.throttled.rate",
            "follower.replication.throttled.rate",
            "replica.alter.log.dirs.io.max.bytes.per.second",
        ];
        var broker = new ConfigResource(ConfigResourceType.Broker, "1");

        Assert.Equal(
            ErrorCode.None,
            controller.Alter(broker, [.. throttles.Select(static name => (Delete, name, (string?)null))]).Error
        );
        Assert.Equal(
            ErrorCode.None,
            controller.Alter(broker, [.. throttles.Select(static name => (Set, name, (string?)"1000"))]).Error
        );
        Assert.Equal(throttles.Order(StringComparer.Ordinal), controller.Image.BrokerConfigs[1].Keys);
    }

    [Fact]
    public void An_unknown_broker_config_is_refused_with_a_suggestion()
    {
        var result = WithTopic().Alter(ConfigResource.DefaultBroker, (Set, "retention.ms", "7"));

        Controller.AssertRefused(
            ErrorCode.InvalidConfig,
            "Unknown broker config name: retention.ms. Did you mean log.retention.ms?",
            result.Error,
            result.Message
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unclean_election_cannot_be_switched_on_anywhere(bool onTopic)
    {
        var resource = onTopic ? Topic : ConfigResource.DefaultBroker;

        var result = WithTopic().Alter(resource, (Set, "unclean.leader.election.enable", "true"));

        Controller.AssertRefused(
            ErrorCode.InvalidConfig,
            "Invalid value true for configuration unclean.leader.election.enable: every partition is a Raft group, and Raft elects"
                + " only a replica that has all committed records; only false is accepted",
            result.Error,
            result.Message
        );
        Assert.Equal(
            ErrorCode.None,
            WithTopic().Alter(resource, (Set, "unclean.leader.election.enable", "false")).Error
        );
    }

    [Fact]
    public void A_coordinators_topic_cannot_be_made_less_durable()
    {
        var controller = WithTopic();
        const string Offsets = Coordination.Metadata.TopicNames.ConsumerOffsets;
        controller.Run(controller.Machine.DecideCreateInternalTopic(Offsets, controller.NextId(), 1));

        var result = controller.Alter(ConfigResource.Topic(Offsets), (Set, "raftlog.durability", "quorum-memory"));
        Controller.AssertRefused(
            ErrorCode.InvalidConfig,
            "Invalid value quorum-memory for configuration raftlog.durability: internal topics are always quorum-fsync",
            result.Error,
            result.Message
        );

        controller.Alter(ConfigResource.DefaultBroker, (Set, "raftlog.durability", "quorum-memory"));
        Assert.Equal(TopicDurability.QuorumMemory, Settings(controller).Get(TopicConfigs.RaftLogDurability));
        Assert.Equal(
            TopicDurability.QuorumFsync,
            controller
                .Lookup.TopicSettings(controller.Image, controller.Topic(Offsets))
                .Get(TopicConfigs.RaftLogDurability)
        );
    }

    private static TopicSettings Settings(Controller controller) =>
        controller.Lookup.TopicSettings(controller.Image, controller.Topic("t"));

    private static Controller WithTopic()
    {
        var controller = new Controller();
        controller.Create("t");
        return controller;
    }
}
