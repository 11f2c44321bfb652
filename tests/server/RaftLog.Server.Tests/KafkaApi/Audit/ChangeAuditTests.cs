using System.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Audit;
using RaftLog.Server.KafkaApi.Forwarding;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Tests.Security;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

/// <summary>Audit lines for requests that change the cluster.</summary>
public sealed class ChangeAuditTests
{
    [Fact]
    public async Task A_forwarded_change_is_audited_once_with_the_original_client()
    {
        await using var cluster = new BrokerCluster(3) { IsSteady = true };
        await cluster.StartAllAsync(1, 2, 3);
        var controller = await cluster.ControllerAsync();
        var other = controller == 1 ? 2 : 1;
        using var client = await RawClient.ConnectAsync(cluster[other].KafkaEndpoints[0]);
        client.ClientId = "tool";

        await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            new()
            {
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        NumPartitions = 2,
                        ReplicationFactor = 3,
                        Configs = [new() { Name = "retention.ms", Value = "7" }],
                    },
                ],
                TimeoutMs = 20_000,
            },
            7
        );
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "gone" }], TimeoutMs = 20_000 },
            6
        );

        var lines = cluster.Log.Audited();
        Assert.Equal(2, lines.Count);
        Assert.Matches(
            "^RaftLog.Audit: User:ANONYMOUS at 127.0.0.1:[0-9]+ on listener external, client.id 'tool': CreateTopics topic orders \\(partitions=2 replicas=3 retention.ms\\): None",
            lines[0]
        );
        Assert.Contains(": DeleteTopics topic gone (): UnknownTopicOrPartition", lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Each_run_of_a_tool_that_resets_offsets_is_audited()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);
        var request = new OffsetCommitRequest { GroupId = "g", GenerationIdOrMemberEpoch = -1 };
        var response = new OffsetCommitResponse { Topics = [new() { Name = "t", Partitions = [new()] }] };

        Answer(audit, bench, request, response, port: 1);
        bench.Time.Advance(TimeSpan.FromMinutes(2));
        Answer(audit, bench, request, response, port: 2);

        Assert.Equal(2, bench.Log.Audited().Count);
    }

    [Fact]
    public void External_offset_changes_are_audited_once_per_topic_group_and_outcome()
    {
        using var bench = new AuthenticationHarness();
        var audit = new AuditTrail(bench.Log, bench.Time);

        foreach (
            var (group, outcome) in ((string, ErrorCode)[])
                [("a", ErrorCode.NotCoordinator), ("a", ErrorCode.None), ("b", ErrorCode.None), ("a", ErrorCode.None)]
        )
        {
            Answer(
                audit,
                bench,
                new OffsetCommitRequest { GroupId = group, GenerationIdOrMemberEpoch = -1 },
                new OffsetCommitResponse
                {
                    Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = outcome }] }],
                }
            );
        }

        Assert.Equal(
            ["a (offsets of t): NotCoordinator", "a (offsets of t): None", "b (offsets of t): None"],
            bench.Log.Audited().Select(static line => line.Split(" group ")[1].TrimEnd())
        );
    }

    [Fact]
    public void Changes_are_audited_even_if_the_client_did_not_wait()
    {
        using var bench = new AuthenticationHarness();
        var late = Enumerable
            .Range(0, 100)
            .Select(static i => new DeleteTopicsResponse.DeletableTopicResult
            {
                Name = $"t{i}",
                ErrorCode = ErrorCode.RequestTimedOut,
            });

        Answer(
            new AuditTrail(bench.Log, bench.Time),
            bench,
            new DeleteTopicsRequest(),
            new DeleteTopicsResponse { Responses = [.. late] }
        );

        Assert.Equal(
            100,
            bench.Log.Audited().Count(static line => line.Contains(" topic t", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Many_ineffective_changes_do_not_hide_an_applied_change()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        await client.CreateTopicAsync("orders");

        List<DeleteTopicsRequest.DeleteTopicState> topics =
        [
            .. Enumerable
                .Range(0, 500)
                .Select(static i => new DeleteTopicsRequest.DeleteTopicState { Name = $"nowhere-{i}" }),
            new() { Name = "orders" },
        ];
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = topics, TimeoutMs = 20_000 },
            6
        );

        var lines = log.Audited()
            .Where(static line => line.Contains("DeleteTopics", StringComparison.Ordinal))
            .ToList();
        Assert.InRange(lines.Count, 10, 50);
        Assert.Contains(lines, static line => line.Contains("topic orders (): None", StringComparison.Ordinal));
        Assert.Contains(lines, static line => line.Contains("480 more", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Audited_configs_belong_to_the_resource_and_fit_the_line_limit()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);
        await client.CreateTopicAsync("x");
        List<IncrementalAlterConfigsRequest.AlterableConfig> many =
        [
            .. Enumerable
                .Range(0, 10_000)
                .Select(static i => new IncrementalAlterConfigsRequest.AlterableConfig
                {
                    Name = $"invented-{i}",
                    Value = "",
                }),
        ];

        await client.RoundTripAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new()
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 2,
                        ResourceName = "x",
                        Configs = [new() { Name = "retention.ms", Value = "7" }],
                    },
                    new()
                    {
                        ResourceType = 32,
                        ResourceName = "x",
                        Configs = many,
                    },
                ],
            },
            1
        );

        Assert.Single(log.Audited(), static line =>
            line.Contains("IncrementalAlterConfigs topic x (set retention.ms): None", StringComparison.Ordinal)
        );
        Assert.All(log.Audited(), static line => Assert.InRange(line.Length, 0, 1500));
    }

    [Fact]
    public async Task Changes_that_undo_each_other_are_all_audited_in_order()
    {
        using var log = new RecordedLog();
        await using var broker = await StartAsync(log);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoint);

        await client.CreateTopicAsync("orders");
        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "orders" }], TimeoutMs = 20_000 },
            6
        );
        await client.CreateTopicAsync("orders");

        Assert.Equal(
            [true, false, true],
            log.Audited().Select(static line => line.Contains("CreateTopics", StringComparison.Ordinal))
        );
    }

    private static Task<EmbeddedBroker> StartAsync(RecordedLog log) =>
        EmbeddedBroker.StartAsync(new() { LoggerFactory = log }, TestContext.Current.CancellationToken);

    private static void Answer(
        AuditTrail audit,
        AuthenticationHarness bench,
        IWireMessage request,
        IWireMessage response,
        int? port = null
    )
    {
        var context = new RequestContext(
            new LocalRequest(),
            port is null ? bench.Client : new("external", new IPEndPoint(IPAddress.Loopback, port.Value)),
            new RequestHeader { ClientId = "tool" },
            bench.Time
        );
        audit.AuditOnResponse(context, request);
        context.Completed?.Invoke(response);
    }
}
