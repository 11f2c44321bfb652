using System.Net;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.AdminApi.Serving;
using RaftLog.Server.Tests.KafkaApi.Handlers;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>
/// CPU time, allocated memory and response size of each admin route's largest request. It runs alone, because it
/// measures the whole process.
/// </summary>
[Collection(nameof(RequestCostTests))]
public sealed class RouteCostTests
{
    private const int Values = 249_000;

    /// <summary>The most patterns that a mirror accepts in one field.</summary>
    private const int Patterns = 10_000;

    /// <summary>Every route with a request body needs a case here.</summary>
    private static string LargestBody(string operation) =>
        operation switch
        {
            "createTopic" => $$"""{"name":"large","configs":{{{Repeat(Values, static i => $"\"c{i}\":\"x\"")}} } }""",
            "produceRecord" => $$"""{"headers":[{{Repeat(Values / 2, static _ => """{"key":"k"}""")}}]}""",
            "discardCorruptRanges" =>
                $$"""{"ranges":[{{Repeat(Values / 3, static i => $$"""{"firstOffset":{{i}},"endOffset":{{i}} }""")}}]}""",
            "backUp" => $$"""{"topics":[{{Repeat(Values, static _ => "\"t\"")}}]}""",
            "detachBackup" => "{}",
            "skipLostObjects" =>
                $$"""{"offsets":[{{Repeat(Values / 4, static i => $$"""{"partition":0,"first":{{i}},"last":{{i}} }""")}}]}""",
            "restoreTopic" => $$"""{"topic":"t","configs":{{{Repeat(Values, static i => $"\"c{i}\":\"x\"")}} } }""",
            "verifyBackup" => """{"topicId":"AAAAAAAAAAAAAAAAAAAAAg","partition":0}""",
            "restoreBackup" => $$"""{"excludedTopics":[{{Repeat(Values, static i => $"\"t{i}\"")}}]}""",
            "moveOffsets" => $$"""{"topic":"t","to":"start","partitions":[{{Repeat(Values, static _ => "0")}}]}""",
            "redriveDeadLetters" => $$"""{"reason":"{{new string('r', 8_000_000)}}"}""",
            "registerSchema" =>
                $$"""{"schema":"\"int\"","references":[{{Repeat(Values / 4, static i => $$"""{"name":"n{{i}}","subject":"s","version":1}""")}}]}""",
            "alterTopicConfigs" => $$"""{"set":{{{Repeat(Values, static i => $"\"c{i}\":\"x\"")}} } }""",
            "addPartitions" => """{"count":2147483647}""",
            "trimTopic" => $$"""{"before":"end","partitions":[{{Repeat(Values, static _ => "0")}}]}""",
            "createUser" => $$"""{"name":"u","password":"{{new string('p', 1024)}}"}""",
            "setPassword" => $$"""{"password":"{{new string('p', 8_000_000)}}"}""",
            "createAcls" or "deleteAcls" =>
                $$"""{"acls":[{{Repeat(Values / 5, static _ => """{"principal":"User:u","operation":"read","resourceType":"topic","resourceName":"t"}""")}}]}""",
            "alterQuotas" =>
                $$"""{"entity":[{"type":"user","name":"u"}],"set":{{{Repeat(Values, static i => $"\"q{i}\":1")}} } }""",
            "abortTransaction" or "stopMirror" => "{}",
            // The start lists the patterns that match no topic, whereas a promotion rejects them.
            "startMirror" =>
                $$"""{"force":true,"settings":{"topics":[{{Repeat(Patterns - 1, static i => PatternOf(i, "missing"))}},"payment"]} }""",
            "promoteMirror" =>
                $$"""{"force":true,"topics":[{{Repeat(Patterns, static i => PatternOf(i, "payment"))}}]}""",
            "reassignPartition" => $$"""{"replicas":[{{Repeat(Values, static _ => "1")}}]}""",
            _ => throw new ArgumentException($"Add the largest body of {operation}."),
        };

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public async Task The_largest_request_of_each_route_stays_within_the_limits()
    {
        await using var source = await BrokerCluster.FormedAsync(1, isSteady: true);
        using var sourceApi = new ApiClient(source[1]);
        await sourceApi.CreateAsync("payment");
        await using var cluster = new SharedCluster { MirrorSources = { ["m"] = $"{source[1].KafkaEndpoints[0]}" } };
        await cluster.InitializeAsync();
        await cluster.CreateAsync("t");
        await cluster.RegisterAsync("s", $$"""{"type":"int","doc":"{{new string('x', 1_000_000)}}"}""");
        await cluster.CommitAsync("g", "t", 0);
        await cluster.ProduceAsync("t", 0, Batches.Of(new string('x', 500_000)));
        await cluster.InitProducerAsync("x");
        List<(string Route, HttpStatusCode Status, long AllocatedMiB, int ResponseKiB, double CpuSeconds)> costs = [];

        // A deletion has no body and no size parameter, and would remove what the other routes need.
        foreach (var route in ApiRoutes.All.Where(static route => route.Method != "DELETE"))
        {
            var body = route.Body is null ? null : LargestBody(route.Operation);
            var (allocated, cpuTime) = (GC.GetTotalAllocatedBytes(precise: true), Environment.CpuUsage.TotalTime);
            var reply = await cluster.Api.SendAsync(LargestPath(route), body);
            allocated = GC.GetTotalAllocatedBytes(precise: true) - allocated;
            costs.Add(
                (
                    route.Operation,
                    reply.Status,
                    allocated >> 20,
                    reply.Text.Length >> 10,
                    (Environment.CpuUsage.TotalTime - cpuTime).TotalSeconds
                )
            );
        }

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', costs));
        Assert.DoesNotContain(costs, static cost =>
            cost.Status
                is HttpStatusCode.NotFound
                    or HttpStatusCode.RequestEntityTooLarge
                    or HttpStatusCode.InternalServerError
        );
        Assert.DoesNotContain(costs, static cost =>
            cost.Route.EndsWith("Mirror", StringComparison.Ordinal) && cost.Status != HttpStatusCode.OK
        );
        Assert.DoesNotContain(costs, static cost =>
            cost.AllocatedMiB > 256 || cost.ResponseKiB > 1024 || cost.CpuSeconds > 10
        );
    }

    private static string LargestPath(ApiRoute route)
    {
        var segments = route
            .Path.Split('/')
            .Select(static segment =>
                segment switch
                {
                    "{topic}" => "t",
                    "{group}" => "g",
                    "{subject}" => "s",
                    "{partition}" => "0",
                    "{user}" => "u",
                    "{transactionalId}" => "x",
                    "{broker}" => "1",
                    "{source}" => "m",
                    _ => segment,
                }
            );
        var sizes = route.Parameters.Where(static parameter =>
            parameter.Name is "limit" or "valueBytes" or "scanBytes"
        );
        return $"{string.Join('/', segments)}?{string.Join('&', sizes.Select(static parameter => $"{parameter.Name}={parameter.Range?.Max}"))}";
    }

    /// <summary>Returns distinct patterns in JSON, which together almost reach the limit of a field.</summary>
    private static string PatternOf(int index, string topic) =>
        $"\"{string.Concat(topic.Select((letter, at) => letter + new string('*', 1 + ((index >> (2 * at)) & 3))))}\"";

    private static string Repeat(int count, Func<int, string> item) =>
        string.Join(',', Enumerable.Range(0, count).Select(item));
}
