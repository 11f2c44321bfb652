using System.Net;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.Integration;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security;

/// <summary>The restart check of two brokers on real sockets, while their credentials are replaced.</summary>
public sealed class RejoinCheckTests : IAsyncLifetime
{
    private const string OldSecret = "old-secret-0123456789";
    private const string NewSecret = "new-secret-0123456789";

    private readonly TlsFolder _folder = new();
    private readonly TestAuthority _authority = new("ours");
    private readonly HeldPort[] _ports = [HeldPort.ForListener(), HeldPort.ForListener()];
    private EmbeddedBroker[] _brokers = [];

    public async ValueTask InitializeAsync()
    {
        _brokers = await Task.WhenAll(StartAsync(1), StartAsync(2));
        await CheckPassesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var broker in _brokers)
        {
            await broker.CrashAsync();
            await broker.DisposeAsync();
        }

        Array.ForEach(_ports, static port => port.Dispose());
        _authority.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_new_secret_blocks_the_restart_until_the_peers_have_it()
    {
        WriteSecret(1, "short");
        await CheckFailsAsync("this broker could not start again: cluster.secretFile");

        WriteSecret(1, NewSecret);
        await CheckFailsAsync(
            "could not connect to broker 2 after a restart",
            "the shared secrets of the two brokers differ"
        );

        WriteSecret(2, NewSecret);
        await CheckPassesAsync();
    }

    [Fact]
    public async Task A_certificate_of_a_new_CA_blocks_the_restart_until_the_peers_trust_it()
    {
        using var next = new TestAuthority("next");
        var both = $"{_authority.Pem}\n{next.Pem}";

        var files = _folder.Write("broker-1", next.Issue("broker-1"), both);
        await CheckFailsAsync("could not connect to broker 2 after a restart");

        _folder.Write("broker-2", _authority.Issue("broker-2"), both);
        await CheckPassesAsync();

        await File.WriteAllTextAsync(files.Key!, "half a file", TestContext.Current.CancellationToken);
        await CheckFailsAsync("this broker could not start again: cluster.listener.tls");
    }

    private Task CheckPassesAsync() =>
        BrokerCluster.EventuallyAsync(async () =>
            (await AdminEndpoint.GetAsync(_brokers[0].RunningServer, "/restartz")).Status == HttpStatusCode.OK
        );

    private Task CheckFailsAsync(params string[] reasons) =>
        BrokerCluster.EventuallyAsync(async () =>
            await AdminEndpoint.GetAsync(_brokers[0].RunningServer, "/restartz")
                is (HttpStatusCode.ServiceUnavailable, var text)
            && reasons.All(reason => text.Contains(reason, StringComparison.Ordinal))
        );

    private string WriteSecret(int id, string secret)
    {
        var path = Path.Combine(_folder.Path, $"secret-{id}");
        File.WriteAllText(path, secret);
        return path;
    }

    private Task<EmbeddedBroker> StartAsync(int id) =>
        EmbeddedBroker.StartAsync(
            new()
            {
                Alter = options =>
                {
                    options.Node.Id = id;
                    options.Cluster.SecretFile = WriteSecret(id, OldSecret);
                    options.Cluster.Listener = new()
                    {
                        Address = "127.0.0.1",
                        Port = _ports[id - 1].EndPoint.Port,
                        Tls = _folder.Write($"broker-{id}", _authority),
                    };
                    options.Cluster.Seeds =
                    [
                        .. _ports.Select(
                            static (port, index) => new SeedOptions { Id = index + 1, Address = $"{port.EndPoint}" }
                        ),
                    ];
                },
            },
            TestContext.Current.CancellationToken
        );
}
