using System.Globalization;
using System.Net;
using System.Net.Sockets;
using RaftLog.Server.Configuration;
using RaftLog.Server.Launcher;
using RaftLog.TestKit.Processes;

namespace RaftLog.Server.Tests.Launcher;

/// <summary>The executable as scripts run it: exit codes, streams and signals.</summary>
[Slow(SlowBecause.Processes)]
public sealed class BrokerProcessTests : IDisposable
{
    /// <summary>Arguments for an in-memory broker on ephemeral ports.</summary>
    private static readonly string[] Anywhere =
    [
        "--set",
        "listeners.0.port=0",
        "--set",
        "admin.port=0",
        "--set",
        "node.dataDir=:memory:",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-broker-");

    /// <summary>The broker's own build output, because its copy beside the tests cannot load every assembly.</summary>
    private static string Executable =>
        Path.Combine(
            Repository.PathOf("broker"),
            Path.GetRelativePath(Repository.PathOf("tests/server/RaftLog.Server.Tests"), AppContext.BaseDirectory),
            "raftlog-broker"
        );

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Invalid_config_file_in_the_working_directory_exits_2_and_leaves_the_folder_unchanged()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "broker.yaml"),
            "node:\n  id: 1\n  datDir: x\n",
            TestContext.Current.CancellationToken
        );

        var broker = await CommandOf(Executable).RunAsync();

        Assert.Equal(2, broker.ExitCode);
        Assert.Equal(
            "broker.yaml:3:3: node.datDir: unknown key; did you mean 'dataDir'?\nreference: docs/reference/configuration.md\n",
            broker.Errors
        );
        Assert.Equal(["broker.yaml"], _folder.EnumerateFileSystemInfos().Select(f => f.Name));
    }

    [Fact]
    public async Task Broker_reports_readiness_logs_json_to_a_pipe_and_stops_on_SIGTERM()
    {
        using var broker = Start(Anywhere);

        var ready = await broker.Output.ReadLineAsync(TestContext.Current.CancellationToken);
        Assert.Matches(
            @"^RaftLog is ready: kafka=localhost:\d+ admin=http://localhost:\d+ node=1 version=\S+ startup=\d+\.\d\ds$",
            ready
        );

        Assert.True(broker.Terminate());
        await broker
            .WaitForExitAsync(TestContext.Current.CancellationToken)
            .WaitAsync(TimeSpan.FromSeconds(15), TestContext.Current.CancellationToken);

        Assert.Equal(0, broker.ExitCode);
        Assert.Empty(await broker.Output.ReadToEndAsync(TestContext.Current.CancellationToken));
        var lines = await broker.Errors.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.NotEmpty(lines);
        Assert.All(lines, line => Assert.Matches(@"^\{""ts"":"".*""\,""level"":.*\}$", line));
    }

    /// <summary>A host that read any of these settings would fail to start.</summary>
    [Fact]
    public async Task Settings_for_dotnet_hosts_are_ignored_and_the_hosts_log_nothing()
    {
        var token = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "appsettings.json"), "not JSON", token);
        using var broker = StartProgram(
            "env",
            [
                "ASPNETCORE_CONTENTROOT=missing",
                "DOTNET_CONTENTROOT=missing",
                "ASPNETCORE_URLS=not-a-url",
                "ASPNETCORE_PREFERHOSTINGURLS=true",
                Executable,
                .. Anywhere,
                "--set",
                "logging.level=debug",
            ]
        );

        var ready = await broker.Output.ReadLineAsync(token);
        Assert.StartsWith("RaftLog is ready", ready, StringComparison.Ordinal);
        Assert.True(broker.Terminate());
        await broker.WaitForExitAsync(token);

        Assert.Equal(0, broker.ExitCode);
        Assert.DoesNotMatch(@"Microsoft\.[\w.]*Hosting", string.Join('\n', await broker.Errors.ReadToEndAsync(token)));
    }

    [Fact]
    public async Task A_broker_that_waits_for_its_seeds_logs_that_SIGTERM_stopped_it()
    {
        var token = TestContext.Current.CancellationToken;
        using var silentSeed = new TcpListener(IPAddress.Loopback, 0);
        using var ownSeed = new TcpListener(IPAddress.Loopback, 0);
        silentSeed.Start();
        ownSeed.Start();
        using var broker = Start([
            "--set",
            "listeners.0.port=0",
            "--set",
            "admin.port=0",
            "--set",
            "cluster.listener.port=0",
            "--set",
            $"cluster.seeds=1@{ownSeed.LocalEndpoint},2@{silentSeed.LocalEndpoint}",
        ]);
        using var dialled = await silentSeed.AcceptSocketAsync(token);

        Assert.True(broker.Terminate());
        await broker.WaitForExitAsync(token);

        Assert.Equal(0, broker.ExitCode);
        Assert.Contains(
            "shutdown requested before the broker was ready",
            string.Join('\n', await broker.Errors.ReadToEndAsync(token)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Taken_port_exits_1_with_one_line()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;

        var broker = await CommandOf(
                Executable,
                "--set",
                $"listeners.0.port={port}",
                "--set",
                "admin.port=0",
                "--set",
                "logging.level=warn"
            )
            .RunAsync();

        Assert.Equal(1, broker.ExitCode);
        Assert.Equal(
            $"raftlog-broker: cannot start: port {port} on 127.0.0.1 is already in use (listeners.0): stop the process that uses it, or choose another port with listeners.0.port\n",
            broker.Errors
        );
    }

    /// <summary>
    /// The remaining stream shows that the broker is serving, and the broker is still alive when signalled. Only the
    /// native build starts with a closed stdin, which packages.sh checks.
    /// </summary>
    [Theory]
    [InlineData("> /dev/full", "stderr")]
    [InlineData(">&-", "stderr")]
    [InlineData("2> /dev/full", "stdout")]
    [InlineData("2>&-", "stdout")]
    public async Task Unwritable_output_does_not_stop_the_broker(string redirection, string left)
    {
        Assert.SkipWhen(
            redirection.Contains("/dev/full", StringComparison.Ordinal) && !File.Exists("/dev/full"),
            "This system has no /dev/full."
        );
        using var broker = StartProgram(
            "/bin/sh",
            ["-c", $"exec '{Executable}' \"$@\" {redirection}", "sh", .. Anywhere]
        );
        var output = left == "stdout" ? broker.Output : broker.Errors;
        while (await output.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
        {
            if (line.Contains("ready", StringComparison.Ordinal))
                break;
        }

        Assert.False(broker.HasExited);
        Assert.True(broker.HangUp());
        Assert.True(broker.Terminate());
        await broker
            .WaitForExitAsync(TestContext.Current.CancellationToken)
            .WaitAsync(TimeSpan.FromSeconds(15), TestContext.Current.CancellationToken);
        Assert.Equal(0, broker.ExitCode);
    }

    /// <summary>
    /// systemd connects a service's output to a socket and identifies it in JOURNAL_STREAM, but a wrapper script may
    /// have redirected the output since.
    /// </summary>
    [Theory]
    [InlineData("", "<6>")]
    [InlineData("exec 2>&3", "{")]
    public async Task Logs_use_the_journald_format_only_when_written_to_the_journal(
        string redirection,
        string beginning
    )
    {
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && File.Exists("/bin/bash"),
            "systemd runs on Linux, and bash connects the socket."
        );
        using var journal = new TcpListener(IPAddress.Loopback, 0);
        journal.Start();
        var script = $"""
            exec 3>&2 2<>/dev/tcp/127.0.0.1/{((IPEndPoint)journal.LocalEndpoint).Port}
            export JOURNAL_STREAM=$(stat -L -c %d:%i /proc/self/fd/2)
            {redirection}
            exec '{Executable}' "$@"
            """;

        using var broker = StartProgram("/bin/bash", ["-c", script, "bash", .. Anywhere]);
        using var connection = await journal.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        using var stream = new StreamReader(connection.GetStream());
        var line =
            redirection.Length == 0
                ? await stream.ReadLineAsync(TestContext.Current.CancellationToken)
                : await broker.Errors.ReadLineAsync(TestContext.Current.CancellationToken);
        await broker.Output.ReadLineAsync(TestContext.Current.CancellationToken);
        Assert.True(broker.Terminate());
        await broker.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.StartsWith(beginning, line, StringComparison.Ordinal);
    }

    /// <summary>Checks the sample systemd unit, which operators copy.</summary>
    [Fact]
    public void The_sample_systemd_unit_matches_the_requirements_of_the_broker()
    {
        var unit = Repository
            .Lines("docs/deploy/raftlog-broker.service")
            .Where(static line => line.Contains('=') && !line.StartsWith('#'))
            .ToDictionary(static line => line[..line.IndexOf('=')], static line => line[(line.IndexOf('=') + 1)..]);
        var command = unit["ExecStart"].Split(' ');

        Assert.Equal("notify", unit["Type"]);
        Assert.Equal("raftlog-broker", Path.GetFileName(command[0]));
        var arguments = BrokerCommandLine.Parse(command[1..]);
        Assert.Null(arguments.Problem);
        Assert.Equal($"/etc/raftlog/{BrokerConfiguration.DefaultFileName}", arguments.ConfigFile);
        Assert.Equal("/var/lib/" + unit["StateDirectory"], unit["WorkingDirectory"]);
        Assert.Equal($"{ExitCode.WrongUsage}", unit["RestartPreventExitStatus"]);
        Assert.InRange(int.Parse(unit["TimeoutStopSec"], CultureInfo.InvariantCulture), 16, 90);
    }

    private ChildProcess Start(string[] arguments) => StartProgram(Executable, arguments);

    private ChildProcess StartProgram(string program, string[] arguments) => CommandOf([program, .. arguments]).Start();

    private ProcessCommand CommandOf(params string[] words)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "These tests need POSIX signals, shells and line endings.");

        // The broker must not inherit settings from the test process or from a service that runs it.
        var foreign = Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsForeign);
        return new ProcessCommand(words)
        {
            WorkingDirectory = _folder.FullName,
            Environment = foreign.ToDictionary(static name => name, static string? (_) => null),
        };
    }

    private static bool IsForeign(string name) =>
        name.StartsWith("RAFTLOG__", StringComparison.OrdinalIgnoreCase)
        || name is "NOTIFY_SOCKET" or "SYSTEMD_EXEC_PID" or "LISTEN_PID" or "JOURNAL_STREAM" or "INVOCATION_ID";
}
