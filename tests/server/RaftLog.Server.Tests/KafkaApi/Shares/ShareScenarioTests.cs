using System.Runtime.CompilerServices;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.Security.Authorization;

namespace RaftLog.Server.Tests.KafkaApi.Shares;

/// <summary>
/// Sends the same raw requests to RaftLog and to Apache Kafka. Every difference is stated here and in the docs.
/// </summary>
public sealed class ShareScenarioTests
{
    private const sbyte Accept = 1;
    private const sbyte Release = 2;
    private const sbyte Reject = 3;
    private const sbyte Renew = 4;
    private const string Invalid = "InvalidRequest";

    private readonly List<string> _differences = [];
    private bool _isKafka;

    [Fact]
    public async Task RaftLog_gives_the_expected_responses()
    {
        await using var broker = await SecuredBroker.StartAsync();
        await RunAsync(broker);
    }

    [Fact]
    [Slow(SlowBecause.Processes)]
    public async Task Apache_Kafka_gives_the_expected_responses()
    {
        _isKafka = true;
        await using var broker = await SecuredBroker.StartKafkaAsync();
        await RunAsync(broker);
    }

    private async Task RunAsync(SecuredBroker broker)
    {
        await RunAsync(broker, "members", MembersAsync);
        await RunAsync(broker, "configs", ConfigsAsync);
        await RunAsync(broker, "sessions", SessionsAsync);
        await RunAsync(broker, "acknowledgements", AcknowledgementsAsync);
        await RunAsync(broker, "endings", EndingsAsync);
        await RunAsync(broker, "poison", PoisonAsync);
        await RunAsync(broker, "offsets", OffsetsAsync);
        Assert.True(_differences.Count == 0, string.Join('\n', _differences));
    }

    private static async Task RunAsync(
        SecuredBroker broker,
        string group,
        Func<RawShareMember, RawShareMember, Task> scenario
    )
    {
        using var a = await RawShareMember.StartAsync(await broker.ConnectAsync(), group, records: 10);
        using var b = new RawShareMember(await broker.ConnectAsync(), group, "b", a.Topic);
        await scenario(a, b);
    }

    private async Task MembersAsync(RawShareMember a, RawShareMember b)
    {
        Expect(await b.HeartbeatAsync(0, r => r.GroupId = ""), Invalid);
        Expect(await b.HeartbeatAsync(0, r => r.MemberId = ""), Invalid);
        Expect(await b.HeartbeatAsync(0, r => r.MemberId = new string('m', 37)), Invalid);
        Expect(await b.HeartbeatAsync(0, r => r.RackId = ""), Invalid);
        Expect(await b.HeartbeatAsync(0, r => r.SubscribedTopicNames = []), Invalid);
        Expect(await b.HeartbeatAsync(-2), Invalid);
        Expect(await b.HeartbeatAsync(1), "UnknownMemberId");
        Expect(await b.HeartbeatAsync(-1), "UnknownMemberId");
        Expect(await b.HeartbeatAsync(1, r => r.GroupId = "none"), "GroupIdNotFound");
        Expect(await a.HeartbeatAsync(9999), "FencedMemberEpoch");
        Expect(await a.SendAsync(new ShareGroupDescribeRequest { GroupIds = ["none"] }, 1), "GroupIdNotFound");
        Expect(await a.SendAsync(new ShareGroupDescribeRequest { GroupIds = [""] }, 1), "InvalidGroupId");
        Expect(await a.SendAsync(new DescribeGroupsRequest { Groups = ["members"] }, 6), "GroupIdNotFound");
        Expect(await a.SendAsync(new OffsetFetchRequest { GroupId = "members", Topics = null }, 7), "");

        var commit = new OffsetCommitRequest
        {
            GroupId = "members",
            Topics = [new() { Name = "members", Partitions = [new()] }],
        };
        var consumer = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "members",
            MemberId = "c",
            RebalanceTimeoutMs = 1,
            SubscribedTopicNames = ["members"],
            TopicPartitions = [],
        };
        var classic = new JoinGroupRequest
        {
            GroupId = "members",
            SessionTimeoutMs = 10_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        };
        Expect(await a.SendAsync(commit, 9), "GroupIdNotFound");
        Expect(await a.SendAsync(consumer, 1), "GroupIdNotFound");
        Expect(await a.SendAsync(classic, 5), "InconsistentGroupProtocol");
        consumer.GroupId = "readers";
        Expect(await a.SendAsync(consumer, 1), "");
        Expect(await b.HeartbeatAsync(0, r => r.GroupId = "readers"), "GroupIdNotFound");
    }

    private async Task ConfigsAsync(RawShareMember a, RawShareMember b)
    {
        Expect(await a.ConfigureAsync(("share.nothing", "1")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.record.lock.duration.ms", "14999")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.record.lock.duration.ms", "60000")), "");
        Expect(await a.ConfigureAsync(("share.delivery.count.limit", "11")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.partition.max.record.locks", "4001")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.partition.max.record.locks", "4000")), "");
        Expect(await a.ConfigureAsync(("share.isolation.level", "dirty")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.auto.offset.reset", "by_duration:-PT1H")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.auto.offset.reset", "by_duration:P1DT2H0.5S")), "");
        Expect(await a.ConfigureAsync(("consumer.session.timeout.ms", "1")), "InvalidConfig");
        Expect(await a.ConfigureAsync(("share.renew.acknowledge.enable", "false")), "");
        Expect(await a.FetchAsync(10), "0-9#1");
        Expect(await a.AcknowledgeAsync(0, 9, Renew), "InvalidRecordState");
    }

    private async Task SessionsAsync(RawShareMember a, RawShareMember b)
    {
        Expect(await a.FetchAsync(2, r => r.ShareAcquireMode = 0), "0-9#1");
        Expect(await a.FetchAsync(1, r => r.ShareSessionEpoch = 7), "InvalidShareSessionEpoch");
        Expect(await b.AcknowledgeAsync(0, 0, Accept), "InvalidShareSessionEpoch");
        Expect(await b.AcknowledgeAsync(0, 0, Accept), "ShareSessionNotFound");
        Expect(await b.FetchAsync(1), "ShareSessionNotFound");
        Expect(await b.CloseAsync(), "ShareSessionNotFound");
        Expect(await b.ReopenAsync(r => r.GroupId = null), Invalid);
        Expect(await b.ReopenAsync(r => r.MemberId = ""), Invalid);
        Expect(await b.ReopenAsync(r => r.IsRenewAck = true), Invalid);
        Expect(
            await b.ReopenAsync(r =>
                r.Topics[0].Partitions[0].AcknowledgementBatches = [new() { AcknowledgeTypes = [Accept] }]
            ),
            Invalid
        );
        Expect(
            await b.ReopenAsync(r => r.Topics[0].TopicId = Guid.NewGuid()),
            "UnknownTopicId",
            inKafka: "UnknownServerError"
        );
        Expect(await b.ReopenAsync(r => r.Topics[0].Partitions[0].PartitionIndex = 5), "UnknownTopicOrPartition");

        // Kafka reports its error only if that occurs within the wait.
        var waitMs = _isKafka ? 20_000 : 300;
        Expect(
            await b.ReopenAsync(r => (r.GroupId, r.MaxWaitMs) = ("none", waitMs)),
            "",
            inKafka: "UnknownServerError"
        );
        Expect(await b.ReopenAsync(r => r.Topics = []), "");
        Expect(await a.ReopenAsync(), "");
        Expect(await a.AcknowledgeAsync(0, 9, Accept), "");
    }

    private async Task AcknowledgementsAsync(RawShareMember a, RawShareMember b)
    {
        Expect(await a.FetchAsync(4), "0-3#1");
        Expect(await b.FetchAsync(10), "4-9#1");
        Expect(await a.AcknowledgeAsync(1, 0, Accept), Invalid);
        Expect(await a.AcknowledgeAsync(0, 1), Invalid);
        Expect(await a.AcknowledgeAsync(0, 2, Accept, Accept), Invalid);
        Expect(await a.AcknowledgeAsync(0, 0, 9), Invalid);
        Expect(await a.AcknowledgeAsync(3, 4, Accept), "InvalidRecordState");
        Expect(await b.AcknowledgeAsync(9, 10, Accept), Invalid);
        Expect(await b.AcknowledgeAsync(50, 51, Accept), "InvalidRecordState", inKafka: "InvalidRequest");
        Expect(await a.AcknowledgeAsync(0, 3, Accept, Release, Reject, Renew), "");
        Expect(await a.AcknowledgeAsync(0, 0, Accept), "");
        Expect(await a.AcknowledgeAsync(2, 2, Accept), "InvalidRecordState");
        Expect(await b.FetchAsync(10, r => r.Topics[0].Partitions[0].AcknowledgementBatches = [
                    new()
                    {
                        FirstOffset = 4,
                        LastOffset = 9,
                        AcknowledgeTypes = [Accept],
                    },
                ]), "1-1#2");
        Expect(await a.OffsetsAsync(), "start 1 lag 2");
    }

    private async Task EndingsAsync(RawShareMember a, RawShareMember b)
    {
        Expect(await a.FetchAsync(10), "0-9#1");
        Expect(await a.AcknowledgeAsync(0, 8, Accept), "");
        Expect(await a.CloseAsync(), "");
        Expect(await b.FetchAsync(10), "9-9#1", inKafka: "9-9#2");
        b.Dispose();
        Expect(await a.FetchAsync(10), "9-9#2", inKafka: "9-9#3");
    }

    private async Task PoisonAsync(RawShareMember a, RawShareMember b)
    {
        for (var delivery = 1; delivery <= 3; delivery++)
        {
            Expect(await a.FetchAsync(10), $"0-9#{delivery}");
            Expect(await a.AcknowledgeAsync(0, 9, Release), "");
        }

        Expect(await a.FetchAsync(10), "0-9#4", inKafka: "0-4#4");
        Expect(await a.AcknowledgeAsync(0, 4, Release), "");
        Expect(await a.FetchAsync(10), "0-4#5", inKafka: "0-0#5");
        Expect(await a.AcknowledgeAsync(0, 0, Release), "");
        Expect(await a.OffsetsAsync(), "start 1 lag 9", inKafka: "start 0 lag 9");
    }

    private async Task OffsetsAsync(RawShareMember a, RawShareMember b)
    {
        Expect(await a.OffsetsAsync(), "start -1 lag -1");
        Expect(await a.OffsetsAsync("none"), "start -1 lag -1");
        Expect(await a.ResetAsync(3), "NonEmptyGroup");
        Expect(await a.DeleteOffsetsAsync(), "NonEmptyGroup");
        Expect(await a.DeleteGroupAsync(), "NonEmptyGroup");
        Expect(await a.HeartbeatAsync(-1), "");
        Expect(await a.ResetAsync(3, partition: 5), "UnknownTopicOrPartition");
        Expect(await a.ResetAsync(3), "");
        Expect(await a.OffsetsAsync(), "start 3 lag 7");
        Expect(await a.ResetAsync(50), "");
        Expect(await a.OffsetsAsync(), "start 10 lag 0", inKafka: "start 50 lag -40");
        Expect(await a.DeleteOffsetsAsync(), "");
        Expect(await a.DeleteOffsetsAsync(), "UnknownTopicOrPartition");
        Expect(await a.OffsetsAsync(), "");
        Expect(await a.DeleteGroupAsync(), "");
        Expect(await a.OffsetsAsync(), "");
        Expect(await a.DeleteOffsetsAsync(), "GroupIdNotFound");
    }

    private void Expect(
        string actual,
        string expected,
        string? inKafka = null,
        [CallerArgumentExpression(nameof(actual))] string step = ""
    )
    {
        expected = _isKafka ? inKafka ?? expected : expected;
        if (actual != expected)
            _differences.Add($"{step}: '{actual}', not '{expected}'");
    }
}
