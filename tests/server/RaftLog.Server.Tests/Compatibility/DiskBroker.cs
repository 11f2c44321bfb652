using System.Net;
using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Server.Tests.Compatibility;

/// <summary>An embedded broker with a temporary data directory.</summary>
public sealed class DiskBroker : IAsyncLifetime
{
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("raftlog-compat-");
    private readonly Action<BrokerOptions>? _configure;
    private EmbeddedBroker? _broker;

    /// <summary>Creates a fixture with default settings.</summary>
    public DiskBroker() { }

    internal DiskBroker(Action<BrokerOptions>? configure) => _configure = configure;

    internal string Bootstrap => Broker.BootstrapServers;

    internal IPEndPoint Admin => Broker.Server!.AdminEndpoint; // only RestartAsync stops the broker

    private EmbeddedBroker Broker => _broker ?? throw new InvalidOperationException("The broker is not started.");

    internal static async Task<DiskBroker> StartAsync(Action<BrokerOptions>? configure = null)
    {
        var broker = new DiskBroker(configure);
        await broker.InitializeAsync();
        return broker;
    }

    public async ValueTask InitializeAsync() =>
        _broker = await EmbeddedBroker.StartAsync(
            new() { DataDirectory = Path.Combine(_work.FullName, "data"), Alter = _configure }
        );

    /// <summary>Stops the broker and starts another on the same port and data.</summary>
    internal async Task RestartAsync()
    {
        await Broker.StopAsync();
        await Broker.StartAgainAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_broker is not null)
            await _broker.DisposeAsync();
        _work.Delete(recursive: true);
    }
}

/// <summary>Tests that need only topics and groups of their own share one broker with default settings.</summary>
[CollectionDefinition(nameof(SharedDiskBroker))]
public sealed class SharedDiskBroker : ICollectionFixture<DiskBroker>;
