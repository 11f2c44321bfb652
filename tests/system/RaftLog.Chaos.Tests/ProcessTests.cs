using RaftLog.TestKit.Processes;

namespace RaftLog.Chaos.Tests;

public class ProcessTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_startup_failure_includes_the_last_output_of_the_broker()
    {
        var command = Shell("seq 1000 >&2; echo the disk is locked >&2; exit 3");

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            BrokerProcess.StartAsync(command.Words, "unused", 0)
        );

        Assert.EndsWith("the disk is locked", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_process_id_remains_readable_after_the_broker_exits()
    {
        var broker = new BrokerProcess(Shell("exit 0").Words, []);
        var id = broker.Id;
        broker.Dispose();

        Assert.True(id > 0);
        Assert.Equal(id, broker.Id);
    }

    [Fact]
    public async Task A_run_returns_the_exit_code_and_both_streams()
    {
        var result = await Shell("cat; echo wrong >&2; exit 3").RunAsync(input: "no newline");

        Assert.Equal((3, "no newline", "wrong\n"), (result.ExitCode, result.Output, result.Errors));
        Assert.Throws<IOException>(result.EnsureSuccess);
    }

    [Fact]
    public Task A_run_that_does_not_end_times_out() =>
        Assert.ThrowsAsync<TimeoutException>(() => Shell("tail -f /dev/null").RunAsync(TimeSpan.FromMilliseconds(50)));

    [Fact]
    public async Task A_paused_process_handles_a_signal_when_it_resumes()
    {
        using var shell = Shell("trap 'exit 7' TERM; echo started; read line").Start();
        Assert.Equal("started", await shell.Output.ReadLineAsync(Ct));

        Assert.True(shell.Pause() && shell.Terminate() && shell.Resume());
        await shell.WaitForExitAsync(Ct);

        Assert.Equal(7, shell.ExitCode);
        Assert.False(shell.Terminate());
    }

    [Fact]
    public async Task Disposal_kills_the_descendants()
    {
        using var shell = Shell("tail -f /dev/null & echo started; wait").Start();
        Assert.Equal("started", await shell.Output.ReadLineAsync(Ct));

        shell.Dispose();

        // The stream ends only when every process that has inherited it has exited.
        Assert.True(shell.Output.ReadLineAsync(Ct).IsCompleted);
    }

    private static ProcessCommand Shell(string script)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test needs /bin/sh.");
        return new ProcessCommand("/bin/sh", "-c", script);
    }
}
