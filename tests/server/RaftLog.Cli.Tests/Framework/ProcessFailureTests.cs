namespace RaftLog.Cli.Tests.Framework;

/// <summary>Failures of the standard streams and of the working directory end with a documented exit code.</summary>
public class ProcessFailureTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--help")]
    [InlineData("version")]
    [InlineData("topic list -o json")]
    public async Task A_file_size_limit_on_stdout_fails_the_command(string line)
    {
        var outcome = await live.Administrator().Start(line.Split(' '), Stream.Null, new LimitedFile()).Ended;

        outcome.Fails(ExitCode.Failed, "Cannot write to stdout.");
    }

    [Fact]
    public async Task A_bug_outside_a_verb_is_not_reported_as_a_failure_of_stdout()
    {
        using var output = new Transcript();
        var environment = live.Administrator().CliEnvironmentOf(Stream.Null, output, output) with
        {
            Variables = new FaultyVariables(),
        };

        Assert.Equal((int)ExitCode.Failed, await CliProgram.RunAsync(["version"], environment, Ct));
        Assert.Contains("raftlog failed unexpectedly.", output.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_size_limit_on_stderr_does_not_change_the_exit_code()
    {
        using var unused = new Transcript();
        var errors = new StreamWriter(new LimitedFile()) { AutoFlush = true };
        var environment = live.Administrator().CliEnvironmentOf(Stream.Null, unused, unused) with { Error = errors };

        Assert.Equal((int)ExitCode.NotFound, await CliProgram.RunAsync(["profile", "use", "none"], environment, Ct));
    }

    [Theory]
    [InlineData("topic list", 0)]
    [InlineData("topic list --tls-ca ca.crt", 2)]
    public async Task Only_a_relative_path_needs_the_working_directory(string line, int exitCode)
    {
        using var output = new Transcript();
        var environment = live.Administrator().CliEnvironmentOf(Stream.Null, output, output) with
        {
            WorkingDirectory = null,
        };

        Assert.Equal(exitCode, await CliProgram.RunAsync(line.Split(' '), environment, Ct));
        Assert.Equal(exitCode != 0, output.Text.Contains("working directory was deleted", StringComparison.Ordinal));
    }

    private sealed class FaultyVariables : Dictionary<string, string>, IReadOnlyDictionary<string, string>
    {
        bool IReadOnlyDictionary<string, string>.TryGetValue(string key, out string value) =>
            throw new ArgumentOutOfRangeException(nameof(key));
    }

    /// <summary>Fails as .NET does for EFBIG.</summary>
    private sealed class LimitedFile : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count) =>
            throw new ArgumentOutOfRangeException(nameof(count), "Specified file length was too large.");
    }
}
