using RaftLog.Protocol;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>Compiles and runs the code in the package's README, verbatim.</summary>
public sealed class ReadmeTests
{
    [Fact]
    public async Task Code_for_a_single_broker_works()
    {
#pragma warning disable xUnit1051 // The code must match the README, which passes no test cancellation token.
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 3 } });
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "o-1", "one coffee");

        broker.Faults.FailNext("Produce", "NOT_LEADER_OR_FOLLOWER");
        await producer.SendAsync("orders", "o-2", "two teas"); // sent again by the client

        broker.Faults.DisconnectClient("billing-1");
        broker.Faults.SilenceClient("billing-2", "Heartbeat", "ConsumerGroupHeartbeat");
        broker.Faults.HealClient("billing-1");

        await broker.CrashAsync();
        await broker.StartAgainAsync();

        Assert.Equal(["one coffee", "two teas"], (await broker.ReadAsync("orders")).Order());

        await broker.Time.AdvanceAsync(TimeSpan.FromDays(8));

        Assert.Empty(await broker.ReadAsync("orders"));
#pragma warning restore xUnit1051
    }

    [Fact]
    public async Task Code_for_SASL_and_ACLs_works()
    {
#pragma warning disable xUnit1051 // The code must match the README, which passes no test cancellation token.
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Topics = { ["orders"] = 1, ["payroll"] = 1 },
                Users = { ["billing"] = "secret" },
                Acls = { new("User:billing", AclOperation.Write, AclResource.Topic, "orders") },
            }
        );
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = broker.BootstrapServers,
                Sasl = new() { Username = "billing", Password = "secret" },
            }
        );
        await using var producer = client.CreateProducer<string, string>();

        Assert.Equal(0, (await producer.SendAsync("orders", "k", "v")).Offset);
        var denial = await Assert.ThrowsAsync<RaftLogException>(async () =>
            await producer.SendAsync("payroll", "k", "v")
        );
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denial.ErrorCode);
#pragma warning restore xUnit1051
    }

    [Fact]
    public async Task Code_for_a_cluster_works()
    {
#pragma warning disable xUnit1051 // The code must match the README, which passes no test cancellation token.
        await using var cluster = await TestCluster.StartAsync(nodes: 3, new() { Topics = { ["orders"] = 1 } });
        var leader = await cluster.LeaderOfAsync("orders");
        await cluster[leader].CrashAsync();

        Assert.NotEqual(leader, await cluster.LeaderOfAsync("orders"));
#pragma warning restore xUnit1051
    }

    [Fact]
    public void The_readme_shows_no_other_code() =>
        ReadmeCode.AssertRuns(
            "clients/RaftLog.Testing/README.md",
            "tests/server/RaftLog.Client.Tests/Testing/ReadmeTests.cs"
        );
}
