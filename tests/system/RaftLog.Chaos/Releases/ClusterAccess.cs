using System.Text.Json.Nodes;
using RaftLog.Client;

namespace RaftLog.Chaos.Releases;

/// <summary>A cluster's Kafka listeners, admin API and schema registry, which every release serves alike.</summary>
internal sealed class ClusterAccess(string bootstrap, Uri admin, int registryPort, TimeProvider time) : IAsyncDisposable
{
    private static readonly TimeSpan CallMax = TimeSpan.FromSeconds(90);

    private readonly HttpClient _http = new();

    internal string Bootstrap => bootstrap;

    internal RaftLogClient Client { get; } =
        new(new RaftLogClientOptions { BootstrapServers = bootstrap, TimeProvider = time });

    /// <summary>Reads a topic to its end, ordered by partition and offset.</summary>
    internal async Task<List<ConsumedRecord<string?, string?>>> ReadAsync(
        string topic,
        Isolation isolation = Isolation.ReadCommitted
    )
    {
        using var timeout = new CancellationTokenSource(CallMax);
        await using var reader = Client.CreateReader<string?, string?>(topic, new() { Isolation = isolation });
        var records = await reader.ReadAsync(Position.Earliest, Position.End, timeout.Token).ToListAsync();
        return [.. records.OrderBy(static record => record.Partition)];
    }

    internal Task<JsonNode> CallRegistryAsync(HttpMethod method, string path, HttpContent? body = null) =>
        CallAsync(method, new Uri($"http://127.0.0.1:{registryPort}/{path}"), body);

    internal Task<JsonNode> CallAdminApiAsync(HttpMethod method, string path, HttpContent? body = null) =>
        CallAsync(method, new Uri(admin, $"api/v1/{path}"), body);

    /// <summary>Uploads everything to the bucket.</summary>
    internal async Task BackUpAsync()
    {
        JsonNode? receipt = null;
        var isComplete = await Polling.UntilAsync(
            async () =>
            {
                receipt = await CallAdminApiAsync(HttpMethod.Post, "backups", JsonContent.Create(new { }));
                return receipt["incomplete"]!.AsArray().Count == 0;
            },
            CallMax
        );
        if (!isComplete)
            throw new TimeoutException($"The backup stays incomplete: {receipt}");
    }

    /// <summary>Starts, stops or promotes the mirror. Returns false if a problem prevents the change.</summary>
    internal async Task<bool> TryChangeMirrorAsync(string change, object request)
    {
        var path = $"mirrors/{SampleData.MirrorSource}/{change}";
        return (bool)(await CallAdminApiAsync(HttpMethod.Post, path, JsonContent.Create(request)))["isApplied"]!;
    }

    /// <summary>Returns true once the leaders of all partitions of a mirrored topic accept records.</summary>
    internal async Task<bool> IsPromotedAsync(string topic) =>
        (await CallAdminApiAsync(HttpMethod.Get, "mirrors?partitions=true"))["items"]!
            .AsArray()
            .SelectMany(static mirror => mirror!["topics"]!.AsArray())
            .Single(each => (string?)each!["name"] == topic)!["partitions"]!
            .AsArray()
            .All(static partition => (string?)partition!["state"] == "promoted");

    internal async Task<bool> HasFinishedRestoresAsync() =>
        (await CallAdminApiAsync(HttpMethod.Get, "backup/restores"))["waiting"]!.AsArray().Count == 0;

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return Client.DisposeAsync();
    }

    /// <summary>Repeats the call after a server error, which a broker returns while a leader is elected.</summary>
    private async Task<JsonNode> CallAsync(HttpMethod method, Uri url, HttpContent? body)
    {
        var (status, text) = (0, "");
        await Polling.UntilAsync(
            async () =>
            {
                using var response = await _http.SendAsync(new HttpRequestMessage(method, url) { Content = body });
                (status, text) = ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
                return status < 500;
            },
            CallMax
        );
        return status < 300
            ? JsonNode.Parse(text)!
            : throw new HttpRequestException($"{method} {url}: {status} {text}");
    }
}
