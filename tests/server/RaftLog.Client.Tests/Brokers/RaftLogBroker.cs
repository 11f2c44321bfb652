using RaftLog.Server;
using RaftLog.Server.Configuration;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// RaftLog's broker, in this process and in memory. Each test class has its own, so classes run in parallel.
/// </summary>
public sealed class RaftLogBroker : BrokerUnderTest
{
    private BrokerServer? _broker;

    public override async ValueTask InitializeAsync()
    {
        var options = new BrokerOptions { Listeners = [new ListenerOptions { Port = 0, Advertised = Proxy.Address }] };
        options.Node.DataDir = NodeOptions.InMemoryDataDir;
        options.Admin.Port = 0;
        foreach (var (name, value) in GroupConfigs)
            options.Groups[name] = value;
        _broker = await BrokerServer.StartAsync(options);
        Proxy.Broker = _broker.KafkaEndpoints[0];
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_broker is not null)
            await _broker.DisposeAsync();
    }
}
