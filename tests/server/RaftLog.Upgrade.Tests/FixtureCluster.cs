using System.Text.Json.Nodes;
using RaftLog.Chaos.Releases;
using RaftLog.Server;
using RaftLog.Server.Configuration;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Upgrade.Tests;

/// <summary>This release's brokers, in the test's process, on a copy of a fixture's files.</summary>
internal sealed class FixtureCluster : IAsyncDisposable
{
    private const string AgeFile = "age.json";

    private readonly Fixture _fixture;
    private readonly string _folder = Directory.CreateTempSubdirectory("raftlog-fixture-").FullName;
    private readonly List<int> _peerPorts;
    private readonly List<BrokerServer> _brokers = [];
    private ClusterAccess? _access;

    /// <param name="fixture">The files.</param>
    /// <param name="isRollback">False to hide that the files are a copy, as for an upgrade in place.</param>
    internal FixtureCluster(Fixture fixture, bool isRollback = false)
    {
        _fixture = fixture;
        fixture.Unpack(_folder);
        var directories = Directory.GetDirectories(_folder, "data-*");
        _peerPorts = FreePorts.Take(directories.Length);
        if (!isRollback)
            Array.ForEach(directories, static directory => File.Delete(Path.Combine(directory, AgeFile)));
    }

    /// <summary>True to open a second listener, which requires SCRAM, from the next start.</summary>
    internal bool HasSaslListener { get; set; }

    /// <summary>The address of broker 1's second listener.</summary>
    internal string SaslBootstrap => _brokers[0].KafkaEndpoints[1].ToString();

    /// <summary>True if the file system lets a broker detect a copy. Valid after a start.</summary>
    internal bool DetectsCopies =>
        JsonNode.Parse(File.ReadLines(Path.Combine(_folder, "data-1", AgeFile)).First())!["bornAt"] is not null;

    internal void DeleteDataDirectories()
    {
        foreach (var folder in Directory.GetDirectories(_folder, "data-*"))
            Directory.Delete(folder, recursive: true);
    }

    /// <summary>
    /// Starts or restarts the brokers. Their clock begins at the fixture's time plus <paramref name="later"/>, so that
    /// offsets, producers and transactions do not expire as the fixture ages.
    /// </summary>
    internal async Task<ClusterAccess> StartAsync(TimeSpan later = default)
    {
        await StopAsync();
        var time = new ShiftedTime(_fixture.RecordedAt + later - DateTimeOffset.UtcNow);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var starts = Enumerable
            .Range(1, _peerPorts.Count)
            .Select(id => BrokerServer.StartAsync(OptionsOf(id), new() { Time = time }, timeout.Token))
            .ToList();
        try
        {
            await Task.WhenAll(starts);
        }
        finally
        {
            _brokers.AddRange(starts.Where(static s => s.IsCompletedSuccessfully).Select(static s => s.Result));
        }

        var bootstrap = string.Join(',', _brokers.Select(static broker => broker.BootstrapServers));
        var admin = new Uri($"http://{_brokers[0].AdminEndpoint}");
        var registryPort = _brokers[0].SchemaRegistryUrl is { } url ? new Uri(url).Port : 0;
        return _access = new ClusterAccess(bootstrap, admin, registryPort, time);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StopAsync()
    {
        if (_access is not null)
            await _access.DisposeAsync();
        _access = null;
        await Task.WhenAll(_brokers.Select(static broker => broker.StopAsync(TimeSpan.FromSeconds(1))));
        _brokers.Clear();
    }

    private BrokerOptions OptionsOf(int id)
    {
        var options = new BrokerOptions();
        (options.Node.Id, options.Node.DataDir) = (id, Path.Combine(_folder, $"data-{id}"));
        (options.Listeners[0].Address, options.Listeners[0].Port) = ("127.0.0.1", 0);
        (options.Admin.Address, options.Admin.Port) = ("127.0.0.1", 0);
        options.Storage.WalSize = 256 << 10;
        if (_peerPorts.Count > 1)
            options.Cluster.Seeds =
            [
                .. _peerPorts.Select((port, i) => new SeedOptions { Id = i + 1, Address = $"127.0.0.1:{port}" }),
            ];
        if (_fixture.FormatLevel >= FormatLevel.Transactions)
            options.Security.Authorizer = AuthorizerKind.Observe;
        if (HasSaslListener)
            options.Listeners.Add(
                new()
                {
                    Name = "users",
                    Address = "127.0.0.1",
                    Port = 0,
                    Security = ListenerSecurity.SaslPlaintext,
                }
            );
        if (_fixture.FormatLevel >= FormatLevel.Tiering)
        {
            options.Tiering.Url = new Uri(Path.Combine(_folder, "bucket")).AbsoluteUri;
            options.SchemaRegistry.Port = 0;
        }

        return options;
    }
}
