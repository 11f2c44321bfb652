using System.CommandLine.Parsing;
using System.Text;
using RaftLog.Server.Launcher;

namespace RaftLog.Cli.Tests;

/// <summary>
/// Runs the whole program inside the test's process, with a folder, variables and profiles of its own.
/// </summary>
internal sealed class Shell(string folder)
{
    internal string Folder => folder;

    internal Dictionary<string, string> Variables { get; } =
        new() { ["XDG_CONFIG_HOME"] = folder, ["XDG_STATE_HOME"] = folder };

    /// <summary>True if all three standard streams are a terminal; the input then simulates typing.</summary>
    internal bool IsTerminal { get; set; }

    /// <summary>True if stdout is a pipe, even when the other streams are a terminal.</summary>
    internal bool IsPiped { get; set; }

    /// <summary>
    /// Tests that let the CLI guess the admin endpoint override this port, because an unrelated broker may be listening
    /// on it.
    /// </summary>
    internal int UsualAdminPort { get; set; } = 9644;

    /// <param name="line">The arguments after <c>raftlog</c>. Double quotes group words.</param>
    /// <param name="input">Stdin.</param>
    internal Task<Outcome> RunAsync(string line, string input = "") => Start(line, input).Ended;

    internal Task<Outcome> RunAsync(string[] words, byte[]? input = null) =>
        Start(words, new MemoryStream(input ?? [])).Ended;

    /// <summary>Runs a command that has to succeed.</summary>
    internal async Task<Outcome> DoAsync(string line, string input = "") =>
        (await RunAsync(line, input)).Expect(ExitCode.Success);

    /// <summary>
    /// Repeats a command until it has the expected outcome, because metadata propagates asynchronously.
    /// </summary>
    internal async Task<Outcome> UntilAsync(string line, Func<Outcome, bool> isThere)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        var deadline = DateTime.UtcNow + RunningCommand.WaitTimeout;
        while (true)
        {
            var outcome = await RunAsync(line);
            if (isThere(outcome))
                return outcome;
            Assert.True(DateTime.UtcNow < deadline, $"{line} never got there: {outcome}");
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }
    }

    internal RunningCommand Start(string line, string input = "") =>
        Start([.. CommandLineParser.SplitCommandLine(line)], new MemoryStream(Encoding.UTF8.GetBytes(input)));

    internal RunningCommand Start(string[] words, Stream input, Stream? output = null)
    {
        var (results, errors) = (new Transcript(), new Transcript());
        return new RunningCommand(words, CliEnvironmentOf(input, results, errors, output), results, errors);
    }

    internal CliEnvironment CliEnvironmentOf(Stream input, Transcript results, Transcript errors, Stream? output = null)
    {
        var typed = new StreamReader(input);
        return new CliEnvironment
        {
            In = input,
            Out = output ?? results,
            Error = errors.Writer(),
            Variables = new Dictionary<string, string>(Variables),
            WorkingDirectory = folder,
            ReadHidden = () => typed.ReadLine() ?? "",
            RunBroker = (arguments, stop) =>
                new BrokerProgram(
                    results.Writer(),
                    errors.Writer(),
                    RunningServer.StartAsync,
                    TimeProvider.System
                ).RunAsync(arguments, stop),
            DefaultAdminPort = UsualAdminPort,
            IsStdinTerminal = IsTerminal,
            IsStdoutTerminal = IsTerminal && !IsPiped,
            IsStderrTerminal = IsTerminal,
        };
    }

    /// <summary>Writes a file into the folder, and returns its full path.</summary>
    internal string Write(string name, string text, Encoding? encoding = null)
    {
        var path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
        return path;
    }
}
