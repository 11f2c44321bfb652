using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Server.Configuration;
using RaftLog.Server.Launcher;

namespace RaftLog.Server.Tests.Launcher;

/// <summary>The process lifecycle, with a fake broker.</summary>
public sealed class BrokerProgramTests : IDisposable
{
    private readonly StringWriter _stdout = new() { NewLine = "\n" };
    private readonly StringWriter _stderr = new() { NewLine = "\n" };
    private readonly CancellationTokenSource _stop = new();
    private readonly ScriptedBroker _broker = new();
    private readonly ObservedTime _time = new();
    private BrokerOptions? _started;

    public void Dispose()
    {
        _stdout.Dispose();
        _stderr.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task Ready_line_appears_on_stdout_and_a_request_to_stop_drains_and_exits_0()
    {
        var run = RunAsync("--set", "node.id=7");
        await _broker.Announced;
        Assert.False(run.IsCompleted);

        await _stop.CancelAsync();

        Assert.Equal(0, await run);
        Assert.Matches(
            @"^RaftLog is ready: kafka=localhost:19092 admin=http://localhost:19644 node=7 version=\S+ startup=\d+\.\d\ds\n$",
            _stdout.ToString()
        );
        Assert.Equal(TimeSpan.FromSeconds(10), _broker.DrainedFor);
        Assert.Empty(_stderr.ToString());
    }

    [Fact]
    public async Task Wrong_configuration_exits_2_and_starts_nothing()
    {
        Assert.Equal(2, await RunAsync("--set", "node.idd=3", "--set", "admin.port=x"));

        Assert.Null(_started);
        Assert.Empty(_stdout.ToString());
        Assert.Equal(
            "--set node.idd=3: unknown key; did you mean 'id'?\n--set admin.port=x: 'x' is not a whole number from 0 to 65535\nreference: docs/reference/configuration.md\n",
            _stderr.ToString()
        );
    }

    [Fact]
    public async Task Wrong_arguments_exit_2()
    {
        Assert.Equal(2, await RunAsync("--confg", "x"));

        Assert.Null(_started);
        Assert.Equal(
            "unknown argument '--confg'; did you mean '--config'?\nsee raftlog-broker --help\n",
            _stderr.ToString()
        );
    }

    [Fact]
    public async Task Failed_start_exits_1_with_one_message()
    {
        _broker.StartFailure = new IOException("port 9092 on 127.0.0.1 is already in use");

        Assert.Equal(1, await RunAsync());

        Assert.Empty(_stdout.ToString());
        Assert.Equal("raftlog-broker: cannot start: port 9092 on 127.0.0.1 is already in use\n", _stderr.ToString());
    }

    [Fact]
    public async Task Unlistable_data_directory_fails_startup_with_one_message()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no Unix file modes.");
            return;
        }

        Assert.SkipWhen(Environment.IsPrivilegedProcess, "Root can list any directory.");
        var folder = Directory.CreateTempSubdirectory("raftlog-closed-").FullName;
        File.SetUnixFileMode(folder, UnixFileMode.None);
        _broker.StartFailure = new IOException("the data directory cannot be read");
        try
        {
            var program = new BrokerProgram(_stdout, _stderr, StartAsync, _time);
            Assert.Equal(
                1,
                await program.RunAsync(["--set", "logging.level=none", "--set", $"node.dataDir={folder}"], _stop.Token)
            );
        }
        finally
        {
            Directory.Delete(folder);
        }

        Assert.Equal("raftlog-broker: cannot start: the data directory cannot be read\n", _stderr.ToString());
    }

    [Fact]
    public async Task Broker_that_fails_while_running_exits_1()
    {
        var run = RunAsync();
        await _broker.Announced;

        _broker.Fail(new InvalidOperationException("the disk is gone"));

        Assert.Equal(1, await run);
        Assert.Equal("raftlog-broker: failed: the disk is gone\n", _stderr.ToString());
    }

    [Fact]
    public async Task A_broker_whose_metadata_is_superseded_is_stopped_and_started_again()
    {
        var run = RunAsync();
        await _broker.Announced;
        _broker.StartFailure = new BrokerStartException("the second start");

        _broker.Fail(new MetadataSupersededException());

        Assert.Equal(1, await run);
        Assert.NotEqual(TimeSpan.Zero, _broker.DrainedFor);
        Assert.Equal("raftlog-broker: cannot start: the second start\n", _stderr.ToString());
    }

    [Fact]
    public async Task Stop_during_the_start_exits_0_without_a_ready_line()
    {
        await _stop.CancelAsync();

        Assert.Equal(0, await RunAsync());
        Assert.Empty(_stdout.ToString());
    }

    [Fact]
    public async Task Failed_drain_still_exits_0_because_acknowledged_data_is_on_the_disk()
    {
        _broker.StopFailure = new IOException("a connection would not close");
        var run = RunAsync();
        await _broker.Announced;

        await _stop.CancelAsync();

        Assert.Equal(0, await run);
    }

    [Fact]
    public async Task A_hung_drain_is_abandoned_within_15_seconds()
    {
        _broker.StopNeverEnds = true;
        var run = RunAsync();
        await _broker.Announced;
        await _stop.CancelAsync();
        await _time.TimerMade;

        _time.Advance(TimeSpan.FromSeconds(14));

        Assert.Equal(0, await run);
    }

    [Fact]
    public async Task A_start_that_takes_long_asks_the_service_manager_for_more_time_until_it_is_over()
    {
        var manager = new ScriptedManager();
        var seeds = _broker.StartBegins = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = RunAsync(manager);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(
                "EXTEND_TIMEOUT_USEC=60000000",
                await manager.Words.ReadAsync(TestContext.Current.CancellationToken)
            );
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        seeds.SetResult();
        await _broker.Announced;
        await _stop.CancelAsync();

        Assert.Equal(0, await run);
        manager.End();
        var rest = await manager
            .Words.ReadAllAsync(TestContext.Current.CancellationToken)
            .ToListAsync(TestContext.Current.CancellationToken);
        Assert.Equal(
            ["READY=1", "STOPPING=1"],
            rest.SkipWhile(static word => word.StartsWith("EXTEND", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task An_unreachable_service_manager_does_not_stop_the_broker()
    {
        var run = RunAsync(new ScriptedManager { Failure = new SocketException((int)SocketError.ConnectionRefused) });
        await _broker.Announced;

        await _stop.CancelAsync();

        Assert.Equal(0, await run);
        Assert.Contains("RaftLog is ready", _stdout.ToString(), StringComparison.Ordinal);
        Assert.Empty(_stderr.ToString());
    }

    [Fact]
    public async Task Help_and_version_go_to_stdout_and_exit_0()
    {
        Assert.Equal(0, await RunAsync("--help"));
        Assert.Equal(0, await RunAsync("--version"));

        Assert.Null(_started);
        Assert.Contains("Usage: raftlog-broker", _stdout.ToString(), StringComparison.Ordinal);
        Assert.Matches(@"\nraftlog-broker \d+\.\d+\.\d+ \(\S+\)\n$", _stdout.ToString());
    }

    private Task<int> RunAsync(params string[] arguments) =>
        RunAsync(new ScriptedManager { IsEnabled = false }, arguments);

    private Task<int> RunAsync(ScriptedManager manager, params string[] arguments) =>
        new BrokerProgram(_stdout, _stderr, StartAsync, _time) { Notifier = manager }.RunAsync(
            [.. arguments, "--set", "logging.level=none", "--set", "node.dataDir=:memory:"],
            _stop.Token
        );

    private async Task<IRunningBroker> StartAsync(
        BrokerOptions options,
        BrokerDependencies dependencies,
        CancellationToken cancellationToken
    )
    {
        _started = options;
        cancellationToken.ThrowIfCancellationRequested();
        if (_broker.StartBegins is { } begins)
            await begins.Task;
        return _broker.StartFailure is null ? _broker : throw _broker.StartFailure;
    }

    /// <summary>Records the notifications.</summary>
    private sealed class ScriptedManager : ISystemdNotifier
    {
        private readonly Channel<string> _words = Channel.CreateUnbounded<string>();

        public bool IsEnabled { get; init; } = true;

        public Exception? Failure { get; init; }

        public ChannelReader<string> Words => _words.Reader;

        public void End() => _words.Writer.Complete();

        public void Notify(ServiceState state)
        {
            if (Failure is not null)
                throw Failure;
            _words.Writer.TryWrite(state.ToString());
        }
    }

    /// <summary>
    /// A clock that signals when a caller starts waiting on it. It starts at the current time, because startup is
    /// measured from the process start time.
    /// </summary>
    private sealed class ObservedTime() : FakeTimeProvider(System.GetUtcNow())
    {
        private readonly TaskCompletionSource _timerMade = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task TimerMade => _timerMade.Task;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            _timerMade.TrySetResult();
            return timer;
        }
    }

    private sealed class ScriptedBroker : IRunningBroker
    {
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _announced = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Startup waits for this, unless it is null.</summary>
        public TaskCompletionSource? StartBegins { get; set; }

        public Exception? StartFailure { get; set; }

        public Exception? StopFailure { get; set; }

        public bool StopNeverEnds { get; set; }

        public TimeSpan DrainedFor { get; private set; }

        /// <summary>
        /// Completes when the program has printed the ready line and starts waiting for the broker to stop.
        /// </summary>
        public Task Announced => _announced.Task;

        public IEnumerable<EndPoint> KafkaEndpoints => [new IPEndPoint(IPAddress.Loopback, 19092)];

        public EndPoint AdminEndpoint => new IPEndPoint(IPAddress.Loopback, 19644);

        public bool IsFirstStart => true;

        public Task Completion
        {
            get
            {
                _announced.TrySetResult();
                return _completion.Task;
            }
        }

        public void Fail(Exception cause) => _completion.SetException(cause);

        public Task StopAsync(TimeSpan drain)
        {
            DrainedFor = drain;
            if (StopNeverEnds)
                return new TaskCompletionSource().Task;
            if (StopFailure is not null)
                return Task.FromException(StopFailure);
            _completion.TrySetResult();
            return Task.CompletedTask;
        }
    }
}
