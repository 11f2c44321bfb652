using System.Globalization;
using System.Text;
using System.Text.Json;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>
/// Reads the cluster's status from every place that shows it, through broker 1. Each reading is a surface, the
/// name of a fact, and its value there. The console renders the admin API's responses.
/// </summary>
internal sealed class StatusSurfaces : IDisposable
{
    private readonly CliScenario _scene;
    private readonly Shell _shell;
    private readonly HttpClient _http = new();

    internal StatusSurfaces(CliScenario scene)
    {
        (_scene, _shell) = (scene, scene.Live.Administrator());
        _shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = scene.Live.LoginServers.Split(',')[0];
        _http.DefaultRequestHeaders.Authorization = new(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"{LiveCluster.User}:{LiveCluster.Password}"))
        );
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    internal async Task<List<(string Surface, string Fact, object Value)>> ReadAsync() =>
        [.. await ReadCliAsync(), .. await ReadApiAsync(), .. await ReadMetricsAsync()];

    internal async Task<JsonElement> GetAsync(string path) =>
        JsonElement.Parse(await _http.GetStringAsync($"{_scene.Live.AdminUrl}/api/v1/{path}", Ct));

    public void Dispose() => _http.Dispose();

    private static string Text(JsonElement json, string name) => json.GetProperty(name).ToString();

    private static int Number(JsonElement json, string name) => json.GetProperty(name).GetInt32();

    private static List<JsonElement> Rows(JsonElement json, string name) =>
        [.. json.GetProperty(name).EnumerateArray()];

    private static int Count(IEnumerable<JsonElement> rows, string name, string value) =>
        rows.Count(row => Text(row, name) == value);

    /// <summary>A stalled test machine can look like a clock jump, which is no part of an outage.</summary>
    private static string Codes(JsonElement json) =>
        string.Join(' ', Rows(json, "problems").Select(static each => Text(each, "code")).Except(["clock"]));

    private async Task<(string, string, object)[]> ReadCliAsync()
    {
        var health = await _shell.RunAsync("cluster health -o json");
        var status = (await _shell.DoAsync("cluster status -o json")).Item;
        var list = await _shell.DoAsync("topic list -o json");
        var topic = (await _shell.DoAsync($"topic describe {_scene.Orders} -o json")).Item;
        var explained = (
            await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(partition =>
                        _shell.DoAsync($"explain partition {_scene.Orders}-{partition} --for 100ms -o json")
                    )
            )
        )
            .Select(static each => each.Item)
            .ToList();
        return
        [
            ("cluster health", "health", Text(health.Item, "health")),
            ("cluster health", "problems", Codes(health.Item)),
            ("cluster health", "passes", health.ExitCode == ExitCode.Success),
            ("cluster status", "health", Text(status, "health")),
            ("cluster status", "partitions", Number(status, "userPartitions")),
            ("cluster status", "up", Count(Rows(status, "brokers"), "state", "up")),
            ("cluster status", "down", Count(Rows(status, "brokers"), "state", "down")),
            ("cluster status", "stale", Text(status, "stale")),
            ("topic list", "state", Text(list.Items[0], "state")),
            ("topic list", "stale", list.Error.Contains("may be stale", StringComparison.Ordinal)),
            ("topic describe", "state", Text(topic, "state")),
            ("topic describe", "leaderless", Count(Rows(topic, "partitions"), "leader", "")),
            ("topic describe", "inSync", Rows(topic, "partitions").Sum(static each => Rows(each, "inSync").Count)),
            (
                "explain",
                "leaderless",
                explained.Count(static each => Text(each, "answer").Contains("has no leader", StringComparison.Ordinal))
            ),
            (
                "explain",
                "fullDisks",
                explained
                    .SelectMany(static each => Rows(each, "causes"))
                    .Where(static cause => Text(cause, "code") == "diskFull")
                    .DistinctBy(static cause => Text(cause, "broker"))
                    .Count()
            ),
        ];
    }

    private async Task<(string, string, object)[]> ReadApiAsync()
    {
        var overview = await GetAsync("overview");
        var counts = overview.GetProperty("counts");
        var brokers = Rows(await GetAsync("brokers"), "items");
        var topics = await GetAsync("topics");
        var partitions = Rows(await GetAsync($"topics/{_scene.Orders}"), "partitions");
        var raft = Rows(await GetAsync($"raft?search={_scene.Orders}/"), "items");
        return
        [
            ("overview", "health", Text(overview, "health")),
            ("overview", "problems", Codes(overview)),
            ("overview", "stale", Text(overview, "controller").Length == 0),
            ("overview", "up", Number(counts, "brokersUp")),
            ("overview", "partitions", Number(counts, "partitions")),
            ("overview", "leaderless", Number(counts, "leaderless")),
            ("overview", "underReplicated", Number(counts, "underReplicated")),
            ("brokers", "down", Count(brokers, "state", "down")),
            ("brokers", "leaderless", 3 - brokers.Sum(static each => Number(each, "leaders"))),
            ("topics", "leaderless", Number(Rows(topics, "items")[0], "leaderless")),
            ("topics", "underReplicated", Number(Rows(topics, "items")[0], "underReplicated")),
            ("topics", "stale", Text(topics, "missing").Contains("may be stale", StringComparison.Ordinal)),
            ("topic", "leaderless", Count(partitions, "state", "leaderless")),
            ("topic", "underReplicated", Count(partitions, "state", "underReplicated")),
            ("raft", "leaderless", Count(raft, "state", "leaderless")),
            ("raft", "underReplicated", Count(raft, "state", "underReplicated")),
        ];
    }

    private async Task<(string, string, object)[]> ReadMetricsAsync()
    {
        var scrapes = await Task.WhenAll(
            _scene
                .Live.Cluster.Brokers.Where(static broker => broker.Server is not null)
                .Select(broker => _http.GetStringAsync($"http://{broker.Server!.AdminEndpoint}/metrics", Ct))
        );
        return
        [
            ("metrics", "localLeaderless", Gauge(scrapes[0], "raftlog_partitions_leaderless")),
            ("metrics", "localLeaderUnknown", Gauge(scrapes[0], "raftlog_partitions_leader_unknown")),
            (
                "metrics",
                "underReplicated",
                scrapes.Sum(static each => Gauge(each, "raftlog_partitions_under_replicated"))
            ),
            ("metrics", "up", Gauge(scrapes[0], "raftlog_peers_connected") + 1),
            ("metrics", "stale", Gauge(scrapes[0], "raftlog_cluster_controller_id") < 0),
            ("metrics", "fullDisks", scrapes.Sum(static each => Gauge(each, "raftlog_disk_full"))),
        ];

        static int Gauge(string scrape, string name) =>
            scrape
                .Split('\n')
                .Where(line => line.Split(' ', '{')[0] == name)
                .Sum(static line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
