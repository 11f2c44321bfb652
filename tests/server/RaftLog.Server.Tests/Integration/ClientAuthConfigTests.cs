using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// <c>ssl.client.auth</c> in DescribeConfigs: one value for all listeners, no stricter than any of them enforces.
/// </summary>
public sealed class ClientAuthConfigTests
{
    [Theory]
    [InlineData("required", TlsClientAuth.Require)]
    [InlineData("requested", TlsClientAuth.Request)]
    [InlineData("none", TlsClientAuth.None)]
    [InlineData("requested", TlsClientAuth.Require, TlsClientAuth.Request)]
    [InlineData("none", TlsClientAuth.None, TlsClientAuth.Require)]
    [InlineData(null)]
    public void Client_auth_is_reported_when_every_tls_listener_requests_certificates(
        string? shown,
        params TlsClientAuth[] asked
    )
    {
        var encrypted = asked.Select(static auth => new ListenerOptions
        {
            Security = ListenerSecurity.Tls,
            Tls = { ClientAuth = auth },
        });

        var configs = EffectiveBrokerConfigs.Of(
            new BrokerOptions { Listeners = [new ListenerOptions(), .. encrypted] }
        );

        Assert.Equal(shown, configs.GetValueOrDefault("ssl.client.auth"));
    }
}
