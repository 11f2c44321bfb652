using System.Text.RegularExpressions;
using RaftLog.Primitives;
using RaftLog.Server;

namespace RaftLog.Cli.Tests;

/// <summary>
/// The resources used by the help examples, under names unique to one test. The topic <c>orders</c> has three
/// partitions with two records each: keys <c>k0</c> to <c>k5</c>, values <c>order 0</c> to <c>order 5</c>, an hour
/// apart starting at <see cref="Dawn"/>. The group <c>billing</c> has no members, and has read one record of each
/// partition. The topic <c>payments</c> and the user <c>alice</c> do not exist.
/// </summary>
internal sealed partial class CliScenario(LiveCluster live)
{
    /// <summary>The first record's timestamp, recent enough to be within retention.</summary>
    internal static readonly DateTimeOffset Dawn = new(DateTime.UtcNow.Date.AddDays(-1));

    private static int _last;

    private readonly string _suffix = Unique("");

    internal LiveCluster Live => live;

    /// <summary>The administrator's shell.</summary>
    internal Shell Shell { get; } = live.PlainAdministrator();

    internal string Orders => Own("orders");

    internal string Payments => Own("payments");

    internal string Billing => Own("billing");

    internal static string Unique(string name) => $"{name}-{Interlocked.Increment(ref _last):D4}";

    internal static async Task<CliScenario> SetAsync(LiveCluster live, bool hasGroup = true)
    {
        var (scene, ct) = (new CliScenario(live), TestContext.Current.CancellationToken);
        await scene.CreateAsync(scene.Orders, partitions: 3);
        await using var producer = live.Client.CreateProducer<string, string>();
        for (var i = 0; i < 6; i++)
            await producer.EnqueueAsync(
                scene.Orders,
                $"k{i}",
                $"order {i}",
                new RecordOptions { Partition = i % 3, Timestamp = Dawn.AddHours(i) },
                ct
            );
        await producer.FlushAsync(ct);
        if (hasGroup)
            await live.Client.Admin.AlterGroupOffsetsAsync(
                scene.Billing,
                Enumerable.Range(0, 3).ToDictionary(p => new TopicPartition(scene.Orders, p), static _ => 1L),
                ct
            );
        return scene;
    }

    /// <summary>Creates a topic, and waits until every broker knows it.</summary>
    internal async Task CreateAsync(string topic, int partitions = 1)
    {
        await live.Client.Admin.CreateTopicAsync(
            new NewTopic(topic) { Partitions = partitions },
            ct: TestContext.Current.CancellationToken
        );
        await SettleAsync();

        // A broker shows a partition as offline until its replica or the metadata knows the first leader.
        foreach (var server in live.Cluster.Brokers.Select(static broker => broker.Server).OfType<BrokerServer>())
        {
            await Waiting.UntilAsync(() =>
                server
                    .Member.Metadata.Image.TopicsByName[topic]
                    .Partitions.All(each =>
                        !each.Leader.IsNone
                        || (
                            server.Node.Host.TryGet(new TopicPartition(topic, each.Index), out var own)
                            && !own.Status.Leader.IsNone
                        )
                    )
            );
        }
    }

    /// <summary>Waits until metadata has propagated to all running brokers.</summary>
    internal Task SettleAsync()
    {
        var states = live
            .Cluster.Brokers.Where(static broker => broker.Server is not null)
            .Select(static broker => broker.Server!.Member.State)
            .ToList();
        var latest = new LogIndex(states.Max(static state => state.CommittedIndex.Value));
        return Task.WhenAll(states.Select(state => state.ReachedAsync(latest)))
            .WaitAsync(RunningCommand.WaitTimeout, TestContext.Current.CancellationToken);
    }

    /// <summary>Replaces the example names in a text with this scenario's unique names.</summary>
    internal string Own(string text) =>
        Names()
            .Replace(text, name => name.Value + _suffix)
            .Replace("http://old-registry:8081", live.Cluster[1].SchemaRegistryUrl, StringComparison.Ordinal);

    /// <summary>Runs a command with this scenario's names.</summary>
    internal Task<Outcome> RunAsync(string line, string input = "") => Shell.RunAsync(Own(line), input);

    /// <summary>
    /// Runs a command with this scenario's names, asserts success, and waits for metadata to propagate.
    /// </summary>
    internal async Task<Outcome> DoAsync(string line, string input = "")
    {
        var outcome = await Shell.DoAsync(Own(line), input);
        await SettleAsync();
        return outcome;
    }

    [GeneratedRegex(@"\b(orders|payments|billing|mailers|alice)\b")]
    private static partial Regex Names();
}
