using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Tiering;
using RaftLog.Client;

namespace RaftLog.Chaos.Soak;

/// <summary>
/// Three brokers with TLS, an object store, the registry and the balancer, and a fourth broker that they mirror. All
/// retention is short, so that everything that is stored reaches its steady size within minutes.
/// </summary>
internal sealed class SoakCluster : IAsyncDisposable
{
    internal static readonly TimeSpan Retention = TimeSpan.FromMinutes(5);

    private static readonly string[] SharedSettings =
    [
        "autoCreateTopics=false",
        $"topicDefaults.retention.ms={Retention.TotalMilliseconds}",
        "topicDefaults.segment.ms=20s",
        "topicDefaults.log.retention.check.interval.ms=20s",
    ];

    private readonly CertificateFolder _certificates = new();
    private readonly List<int> _registryPorts = FreePorts.Take(3);
    private readonly HttpClient _https;

    internal SoakCluster(IReadOnlyList<string> broker, StoreServer store)
    {
        Source = new ChaosCluster(broker, 1, SharedSettings);
        var certificate = _certificates.Issue("broker", "localhost", "127.0.0.1");
        Tiered = new TieredCluster(
            broker,
            store,
            [
                .. SharedSettings,
                "listeners.0.security=tls",
                $"listeners.0.tls.certificate={certificate}",
                $"cluster.listener.tls.certificate={certificate}",
                $"cluster.listener.tls.key={certificate}",
                $"cluster.listener.tls.ca={_certificates.CaFile}",
                "cluster.balancer.enabled=true",
                "tiering.uploadInterval=10s",
                "tiering.deleteDelay=5s",
                "tiering.cacheSize=8MiB",
                "groups.group.initial.rebalance.delay.ms=0",
                "groups.offsets.retention.minutes=5",
                "groups.offsets.retention.check.interval.ms=20s",
                "groups.offsets.topic.segment.bytes=1MiB",
                "transactions.transaction.state.log.segment.bytes=1MiB",
                "mirrorSources.0.name=source",
                $"mirrorSources.0.bootstrapServers={Source.Bootstrap}",
            ]
        );
        Brokers.OwnSettings = index => [$"schemaRegistry.port={_registryPorts[index]}"];
        (Client, SourceClient) = (NewClient("soak"), new RaftLogClient(Source.Bootstrap));
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(_certificates.CaFile);
        _https = new(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = policy } })
        {
            Timeout = TimeSpan.FromSeconds(10),
        };
    }

    internal TieredCluster Tiered { get; }

    internal ChaosCluster Brokers => Tiered.Brokers;

    internal ChaosCluster Source { get; }

    internal RaftLogClient Client { get; }

    internal RaftLogClient SourceClient { get; }

    internal RaftLogClient NewClient(string id) =>
        new(
            new RaftLogClientOptions
            {
                BootstrapServers = Brokers.Bootstrap,
                ClientId = id,
                Tls = new() { CaFile = _certificates.CaFile },
            }
        );

    internal async Task StartAsync()
    {
        await Task.WhenAll(Source.StartAllAsync(), Brokers.StartAllAsync());
        await SourceClient.Admin.CreateTopicAsync(
            new(PipelineWorkload.Input) { Partitions = PipelineWorkload.Partitions }
        );
        await Tiered.CallAsync("mirrors/source/start", """{ "settings": { "replicationFactor": 3 } }""");
    }

    /// <returns>The schema's id.</returns>
    internal async Task<int> RegisterSchemaAsync(string subject) =>
        (await CallRegistryAsync(HttpMethod.Post, $"subjects/{subject}/versions")).GetProperty("id").GetInt32();

    internal async Task DeleteSubjectAsync(string subject)
    {
        await CallRegistryAsync(HttpMethod.Delete, $"subjects/{subject}");
        await CallRegistryAsync(HttpMethod.Delete, $"subjects/{subject}?permanent=true");
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await SourceClient.DisposeAsync();
        _https.Dispose();
        Tiered.Dispose();
        Source.Dispose();
        _certificates.Dispose();
    }

    /// <summary>Tries the brokers in turn. A repeated deletion may find that its first attempt has succeeded.</summary>
    private async Task<JsonElement> CallRegistryAsync(HttpMethod method, string path)
    {
        var (attempts, body) = (0, default(JsonElement));
        return await Polling.UntilAsync(TryAsync, TieredCluster.WaitMax)
            ? body
            : throw new TimeoutException($"{method} {path}: {body}");

        async Task<bool> TryAsync()
        {
            using var request = new HttpRequestMessage(
                method,
                $"https://localhost:{_registryPorts[attempts++ % _registryPorts.Count]}/{path}"
            );
            if (method == HttpMethod.Post)
                request.Content = new StringContent(
                    """{ "schemaType": "JSON", "schema": "{\"type\":\"integer\"}" }""",
                    Encoding.UTF8,
                    "application/json"
                );
            try
            {
                using var response = await _https.SendAsync(request);
                body = await response.Content.ReadFromJsonAsync<JsonElement>();
                return response.IsSuccessStatusCode
                    || (method == HttpMethod.Delete && attempts > 1 && response.StatusCode == HttpStatusCode.NotFound);
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                return false;
            }
        }
    }
}
