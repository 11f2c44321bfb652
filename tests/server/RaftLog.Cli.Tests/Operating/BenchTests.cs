using System.Diagnostics;
using System.Text.RegularExpressions;
using RaftLog.Cli.Benchmarks;

namespace RaftLog.Cli.Tests.Operating;

public partial class BenchTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("produce")]
    [InlineData("roundtrip")]
    public async Task Every_record_is_counted_and_the_topic_is_gone_afterwards(string verb)
    {
        var outcome = await new CliScenario(live).DoAsync($"bench {verb} -n 200 --size 100 --rate 5000 -p 2 -o json");

        Assert.Equal(
            (200, 20_000),
            (outcome.Item.GetProperty("records").GetInt32(), outcome.Item.GetProperty("sizeBytes").GetInt32())
        );
        var latencies = outcome
            .Item.GetProperty("latencies")
            .EnumerateArray()
            .Select(static row => row.GetProperty("latencyMs").GetDouble())
            .ToList();
        Assert.Equal(latencies.Order(), latencies);
        Assert.True(latencies is [> 0, _, _, _, _]);
        await AssertGoneAsync(outcome);
    }

    [Fact]
    public async Task The_topic_is_gone_after_an_interruption()
    {
        var command = live.Administrator().Start("bench roundtrip --rate 10 -p 1");
        await command.WaitForTextAsync("Writing");

        await AssertGoneAsync((await command.InterruptAsync()).Expect(ExitCode.Interrupted));
    }

    [Fact]
    public async Task A_record_that_is_refused_ends_the_run() =>
        await AssertGoneAsync(
            (
                await live.Administrator().RunAsync("bench produce -n 10 -p 1 --size 10KiB -c max.message.bytes=1KiB")
            ).Fails(ExitCode.Failed, "MESSAGE_TOO_LARGE")
        );

    [Fact]
    public async Task Latency_of_a_delayed_record_is_measured_from_its_scheduled_time()
    {
        var pace = new SendSchedule(perSecond: 1_000_000_000);
        var first = await pace.WaitUntilDueAsync(0, Ct);
        var stalled = Stopwatch.GetTimestamp();
        SpinWait.SpinUntil(() => Stopwatch.GetElapsedTime(stalled) > TimeSpan.FromMilliseconds(1));

        Assert.Equal(first + (Stopwatch.Frequency / 1_000_000), await pace.WaitUntilDueAsync(1000, Ct));
    }

    [GeneratedRegex(WritingBench.TopicPrefix + "[0-9a-f]{8}")]
    private static partial Regex TopicName();

    private async Task AssertGoneAsync(Outcome outcome)
    {
        await new CliScenario(live).SettleAsync();
        var topic = Assert.Single(TopicName().Matches(outcome.Error).Select(static match => match.Value).Distinct());
        Assert.False(await live.Client.Admin.ListTopicsAsync(Ct).AnyAsync(listing => listing.Name == topic, Ct));
    }
}
