using Microsoft.Extensions.Time.Testing;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.Observability;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Groups;

/// <summary>Log lines about consumer groups.</summary>
public sealed class GroupEventLoggerTests : IDisposable
{
    private readonly RecordedLog _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Group_events_are_logged_from_the_first_join_to_the_last_leave()
    {
        await using (
            var broker = await EmbeddedBroker.StartAsync(
                new() { LoggerFactory = _log },
                TestContext.Current.CancellationToken
            )
        )
        {
            using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
            await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                new FindCoordinatorRequest { Key = "readers" },
                3
            );
            foreach (var epoch in (int[])[0, -1])
            {
                var request = new ConsumerGroupHeartbeatRequest
                {
                    GroupId = "readers",
                    MemberId = "m",
                    MemberEpoch = epoch,
                    RebalanceTimeoutMs = 60_000,
                    SubscribedTopicNames = ["orders"],
                    TopicPartitions = [],
                };
                var response = await client.RoundTripAsync<
                    ConsumerGroupHeartbeatRequest,
                    ConsumerGroupHeartbeatResponse
                >(request, 1);
                Assert.Equal(ErrorCode.None, response.ErrorCode);
            }
        }

        var lines = _log
            .Lines.Where(static line => line.StartsWith("RaftLog.Server.Groups:", StringComparison.Ordinal))
            .Select(static line => line["RaftLog.Server.Groups: ".Length..].Trim());
        Assert.Collection(
            lines,
            static line => Assert.Matches(@"^Group readers: client .+ at 127\.0\.0\.1 joined, members: 1$", line),
            static line => Assert.Equal("Group readers: rebalance started because a member joined", line),
            static line => Assert.Equal("Group readers: rebalance complete, generation: 1, members: 1", line),
            static line =>
                Assert.Matches(
                    @"^Group readers: client .+ at 127\.0\.0\.1 left \(its client closed or unsubscribed\), members: 0$",
                    line
                ),
            static line => Assert.Equal("Group readers: rebalance started because a member left", line),
            static line =>
                Assert.Equal(
                    "Group readers: empty in generation 2; committed offsets are retained for offsets.retention.minutes",
                    line
                )
        );
    }

    [Theory]
    [InlineData(
        GroupRebalanceReason.MemberExpired,
        45_000,
        null,
        "its session timed out after 45 s without a heartbeat"
    )]
    [InlineData(GroupRebalanceReason.RejoinTimedOut, 2500, null, "it did not join the rebalance within 2.5 s")]
    [InlineData(
        GroupRebalanceReason.MemberLeft,
        0,
        "consumer poll timeout has expired",
        "consumer poll timeout has expired"
    )]
    public void The_reason_for_a_member_leaving_is_logged_in_full(
        GroupRebalanceReason reason,
        int waitedMs,
        string? words,
        string expected
    )
    {
        var log = new GroupEventLogger(_log.CreateLogger("groups"), new TestGroupObserver());

        log.MemberLeft(
            new MemberIdentity("readers", "app", "/10.0.0.7"),
            new MemberDeparture(reason, waitedMs, words),
            members: 3
        );

        Assert.Equal(
            $"groups: Group readers: client app at 10.0.0.7 left ({expected}), members: 3",
            Assert.Single(_log.Lines).Trim()
        );
    }

    [Fact]
    public void Continuous_rebalancing_is_logged_once_a_minute()
    {
        using var lines = new RateLimitedLogger(_log, new FakeTimeProvider());
        var log = new GroupEventLogger(lines.CreateLogger("groups"), new TestGroupObserver());

        for (var generation = 1; generation <= 100; generation++)
        {
            log.RebalanceCompleted("readers", generation, members: 2);
            log.RebalanceCompleted("readers", generation, members: 0);
        }

        Assert.Equal(2, _log.Lines.Count());
    }

    [Fact]
    public void Long_ids_are_truncated()
    {
        var log = new GroupEventLogger(_log.CreateLogger("groups"), new TestGroupObserver());
        var (group, client) = (new string('g', 30_000), new string('c', 30_000));

        log.MemberJoined(new MemberIdentity(group, client, "/10.0.0.7"), members: 1);
        log.RebalanceStarted(group, GroupRebalanceReason.MemberJoined);
        log.RebalanceCompleted(group, generation: 1, members: 1);
        log.MemberLeft(
            new MemberIdentity(group, client, "/10.0.0.7"),
            new MemberDeparture(GroupRebalanceReason.MemberLeft, 0, null),
            members: 0
        );
        log.RebalanceCompleted(group, generation: 2, members: 0);

        Assert.Equal(5, _log.Lines.Count());
        Assert.All(_log.Lines, static line =>
            Assert.StartsWith($"groups: Group {new string('g', 64)}...: ", line, StringComparison.Ordinal)
        );
        Assert.Equal(
            2,
            _log.Lines.Count(static line =>
                line.Contains($": client {new string('c', 64)}... at 10.0.0.7 ", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public void Every_reason_has_a_description()
    {
        var log = new GroupEventLogger(_log.CreateLogger("groups"), new TestGroupObserver());

        foreach (var reason in Enum.GetValues<GroupRebalanceReason>())
        {
            log.RebalanceStarted("readers", reason);
            Assert.False(_log.HasMessage(reason.ToString()), $"{reason} is no word of users.");
        }
    }
}
