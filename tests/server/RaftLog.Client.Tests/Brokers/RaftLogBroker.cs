using System.Net;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// RaftLog's broker, in this process and in memory. It advertises the proxy, so each test class has its own, and the
/// classes run in parallel.
/// </summary>
public sealed class RaftLogBroker : BrokerUnderTest
{
    private EmbeddedBroker? _broker;

    public override async ValueTask InitializeAsync()
    {
        var options = new EmbeddedBrokerOptions
        {
            Alter = each =>
            {
                each.Listeners[0].Advertised = Proxy.Address;
                each.UseSmallInternalTopics();
            },
        };
        foreach (var (name, value) in GroupConfigs)
            options.Groups[name] = value;
        _broker = await EmbeddedBroker.StartAsync(options);
        Proxy.Broker = IPEndPoint.Parse(_broker.BootstrapServers);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_broker is not null)
            await _broker.DisposeAsync();
    }
}
