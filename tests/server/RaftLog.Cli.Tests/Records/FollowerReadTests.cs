using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Records;

/// <summary>The client's reader and consumer with <c>client.rack</c>.</summary>
public class FollowerReadTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("-g billing")]
    [Slow(SlowBecause.RealTime)]
    public async Task A_client_fetches_from_its_rack_and_returns_to_the_leader(string group)
    {
        await using var cluster = await StartAsync();
        var shell = ShellOf(cluster);
        var leader = await cluster.LeaderOfAsync("t", 0, Ct);
        var follower = (leader % 3) + 1;
        var consume = shell.Start($"consume t {group} -X client.rack=r{follower}");
        List<string> sent = [];

        await ServedByAsync(follower);
        await shell.DoAsync("cluster config set replica.selector.class=");
        await ServedByAsync(leader);
        await shell.DoAsync("cluster config unset replica.selector.class");
        await ServedByAsync(follower);
        await cluster[follower].CrashAsync();
        await RoundTripAsync();

        Assert.Equal(sent, (await consume.InterruptAsync()).Lines);

        async Task RoundTripAsync()
        {
            sent.Add($"<{sent.Count}>");
            await shell.DoAsync("produce t", sent[^1]);
            await consume.WaitForTextAsync(sent[^1]);
        }

        Task ServedByAsync(int broker) =>
            Waiting.UntilAsync(async () =>
            {
                var before = await SentBytesAsync(cluster[broker]);
                await RoundTripAsync();
                return await SentBytesAsync(cluster[broker]) is { } after
                    && after != before
                    && !after.EndsWith(" 0", StringComparison.Ordinal);
            });
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Explain_sees_a_members_fetches_from_a_follower()
    {
        await using var cluster = await StartAsync();
        var shell = ShellOf(cluster);
        await shell.DoAsync("group seek billing -t t --to start --yes");
        await shell.DoAsync("produce t", "uncommitted");
        var follower = (await cluster.LeaderOfAsync("t", 0, Ct) % 3) + 1;
        var consume = shell.Start(
            $"consume t -g billing -X client.rack=r{follower} -X auto.commit.interval.ms=1h -X fetch.max.wait.ms=50"
        );
        await consume.WaitForTextAsync("uncommitted");

        await shell.UntilAsync("explain group billing --for 500ms", static outcome =>
            outcome.Out.Contains("up to offset 1.", StringComparison.Ordinal)
        );

        await consume.InterruptAsync();
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync(
            3,
            new EmbeddedBrokerOptions { Alter = static options => options.Node.Rack = $"r{options.Node.Id}" },
            Ct
        );
        await cluster.CreateTopicAsync("t", cancellationToken: Ct);
        return cluster;
    }

    private Shell ShellOf(TestCluster cluster)
    {
        var shell = live.WithoutBroker();
        shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = cluster.BootstrapServers;
        shell.Variables["RAFTLOG_ADMIN_URL"] = $"http://{cluster[1].Server!.AdminEndpoint}";
        return shell;
    }

    private static async Task<string?> SentBytesAsync(EmbeddedBroker broker)
    {
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync(new Uri($"http://{broker.Server!.AdminEndpoint}/metrics"));
        return Array.Find(metrics.Split('\n'), static line =>
            line.StartsWith("raftlog_topic_sent_bytes_total{topic=\"t\"", StringComparison.Ordinal)
        );
    }
}
