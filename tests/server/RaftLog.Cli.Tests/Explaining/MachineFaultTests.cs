using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Explaining;

/// <summary>Three brokers that reach each other over TLS on real sockets, each with a clock of its own.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class MachineFaultTests(LiveCluster live) : IAsyncLifetime
{
    private const string Question = "partition orders-0";

    private readonly CertificateFolder _files = new();
    private readonly Machine[] _machines = [new(1), new(2), new(3)];
    private Shell _shell = null!;

    public async ValueTask InitializeAsync()
    {
        var certificates = Array.ConvertAll(_machines, machine => _files.Issue($"broker-{machine.Id}"));
        await Task.WhenAll(
            _machines.Select(machine =>
                machine.StartAsync(
                    _machines,
                    certificates[machine.Id - 1],
                    _files.CaFile,
                    TestContext.Current.CancellationToken
                )
            )
        );
        _shell = live.WithoutBroker();
        _shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = $"{_machines[0].Broker!.KafkaEndpoint}";
        _shell.Variables["RAFTLOG_ADMIN_URL"] = $"http://{_machines[0].Broker!.AdminEndpoint}";
        await _shell.UntilAsync("topic create orders --replicas 3", static outcome =>
            outcome.ExitCode is ExitCode.Success or ExitCode.Conflict
        );
        await ExplainOutput.WellAsync(_shell, Question, "3 of 3");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task Clock_skew_and_the_resulting_certificate_expiry_are_explained()
    {
        _machines[1].Ahead = TimeSpan.FromHours(-2);

        var wrong = await ExplainOutput.ByAsync(_shell, Question, "clock", static seen =>
            seen.Problem.Contains("behind", StringComparison.Ordinal)
        );

        Assert.Matches("^The clock of broker 2 is behind that of broker [13].$", wrong.Problem);
        Assert.Matches("which is off by (2 h|1[12][0-9.]+ min).$", wrong.Evidence);

        _machines[1].Ahead = TimeSpan.FromDays(10);

        var expired = await ExplainOutput.ByAsync(_shell, "slow", "certificate");
        Assert.Equal(
            "The certificate of broker 2 for other brokers has expired: new TLS connections fail.",
            expired.Problem
        );
        Assert.Contains("clock", expired.Codes);
    }

    [Fact]
    public async Task An_expired_inter_broker_certificate_fails_the_health_and_the_restart_check()
    {
        await _shell.DoAsync("cluster restart-check 2 --wait");

        _machines[1].Ahead = TimeSpan.FromDays(10);

        Assert.Contains(
            "the certificate in cluster.listener.tls has expired, so this broker could not start again",
            _machines[1].Broker!.RunningServer.Health.ReasonsAgainstRestart()
        );
        (await _shell.RunAsync("cluster restart-check 2")).Expect(ExitCode.Failed);
        await _shell.UntilAsync("cluster health", static health =>
            health.ExitCode == ExitCode.Failed
            && health.Lines.Contains(
                "error: New TLS connections to broker 2 fail: the certificate in cluster.listener.tls has expired."
            )
        );
    }

    [Fact]
    public async Task A_broker_that_comes_back_with_a_certificate_of_another_authority()
    {
        using var other = new CertificateFolder();
        using var giveUp = new CancellationTokenSource();
        await _machines[2].Broker!.StopAsync();
        await ExplainOutput.ByAsync(_shell, Question, "brokerDown", static seen =>
            seen.Evidence.Contains("refused", StringComparison.Ordinal)
        );

        var starting = _machines[2].StartAsync(_machines, other.Issue("untrusted"), other.CaFile, giveUp.Token);

        var seen = await ExplainOutput.ByAsync(_shell, Question, "certificate", static seen =>
            seen.Evidence.Contains("CN=untrusted", StringComparison.Ordinal)
        );
        Assert.Equal("Broker 3 is disconnected from its peers, because a TLS certificate was rejected.", seen.Problem);
        Assert.Contains(
            "its certificate is refused: CN=untrusted is not trusted",
            seen.Evidence,
            StringComparison.Ordinal
        );
        await giveUp.CancelAsync();
        await starting.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
    }

    private sealed class Machine(int id) : TimeProvider, IAsyncDisposable
    {
        private readonly PeerListenerOptions _listener = new() { Address = "127.0.0.1" };
        private readonly HeldPort _held = HeldPort.ForListener();

        internal int Id => id;

        internal TimeSpan Ahead { get; set; }

        internal EmbeddedBroker? Broker { get; private set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;

        public async ValueTask DisposeAsync()
        {
            if (Broker is not null)
            {
                await Broker.CrashAsync();
                await Broker.DisposeAsync();
            }

            _held.Dispose();
        }

        internal async Task StartAsync(Machine[] all, string certificate, string authority, CancellationToken giveUp)
        {
            _listener.Port = _held.EndPoint.Port;
            _listener.Tls = new()
            {
                Certificate = certificate,
                Key = certificate,
                Ca = authority,
            };
            if (Broker is null)
                Broker = await EmbeddedBroker.StartAsync(new() { Clock = this, Alter = Join }, giveUp);
            else
                await Broker.StartAgainAsync(giveUp);

            void Join(BrokerOptions options)
            {
                (options.Node.Id, options.Cluster.Listener) = (Id, _listener);
                options.Cluster.Seeds =
                [
                    .. all.Select(static machine => new SeedOptions
                    {
                        Id = machine.Id,
                        Address = $"{machine._held.EndPoint}",
                    }),
                ];
            }
        }
    }
}
