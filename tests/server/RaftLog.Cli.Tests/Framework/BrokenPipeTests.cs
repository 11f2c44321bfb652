namespace RaftLog.Cli.Tests.Framework;

/// <summary>Commands piped into <c>| head -1</c> or <c>| grep -q</c>.</summary>
public class BrokenPipeTests(LiveCluster live)
{
    [Theory]
    [InlineData("table")]
    [InlineData("json")]
    [InlineData("jsonl")]
    [InlineData("yaml")]
    public async Task A_broken_pipe_neither_stops_changes_nor_hides_a_failure(string format)
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Payments);

        var outcome = await scene
            .Shell.Start(
                ["topic", "create", scene.Orders, scene.Payments, scene.Billing, "-o", format],
                Stream.Null,
                new BrokenPipe()
            )
            .Ended;

        outcome.Fails(ExitCode.Failed, "1 of 3 changes failed.");
        await scene.SettleAsync();
        await scene.DoAsync("topic describe billing");
    }

    [Fact]
    public async Task A_failed_produce_does_not_exit_0()
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Payments);

        var outcome = await scene
            .Shell.Start(
                ["produce", scene.Payments, "-f", "%k:%v"],
                new MemoryStream("a:1\nbad"u8.ToArray()),
                new BrokenPipe()
            )
            .Ended;

        outcome.Fails(ExitCode.Failed, "Line 2", "All lines up to line 1 were written.");
    }

    [Theory]
    [InlineData("group seek billing -t orders --to end --yes", 0)]
    [InlineData("topic describe payments", 5)]
    public async Task A_full_disk_behind_stderr_does_not_change_the_outcome(string line, int exitCode)
    {
        var scene = new CliScenario(live);
        await scene.CreateAsync(scene.Orders);
        using var errors = new FullDisk();
        using var unused = new Transcript();
        var environment = scene.Shell.CliEnvironmentOf(Stream.Null, unused, unused) with { Error = errors };

        Assert.Equal(
            exitCode,
            await CliProgram.RunAsync(scene.Own(line).Split(' '), environment, TestContext.Current.CancellationToken)
        );
    }

    private sealed class FullDisk : StringWriter
    {
        public override void Write(string? value) => throw new IOException("No space left on device", 28);
    }
}
