using System.Text.Json;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>
/// Two clusters of one test, of which <see cref="Target"/> can mirror <see cref="Source"/>. The mirror's user may only
/// read and describe, so a mirror that wrote to its source would fail.
/// </summary>
internal sealed class MirrorPair(LiveCluster source, LiveCluster target) : IAsyncDisposable
{
    internal const string Principal = $"User:{LiveCluster.MirrorUser}";

    internal LiveCluster Source => source;

    internal LiveCluster Target => target;

    internal Shell AtSource { get; } = source.PlainAdministrator();

    internal Shell AtTarget { get; } = target.PlainAdministrator();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    internal static async Task<MirrorPair> StartAsync(
        int sourceBrokers = 1,
        int targetBrokers = 1,
        TestObjectStore? store = null
    )
    {
        var source = await StartSourceAsync(sourceBrokers);
        return new(source, await LiveCluster.StartAsync(targetBrokers, store: store, mirrorSource: source));
    }

    /// <summary>Starts a pair whose mirror also follows the source's schema registry.</summary>
    internal static async Task<MirrorPair> StartWithRegistryAsync(int targetBrokers = 1)
    {
        var source = await StartSourceAsync();
        var url = source.Cluster[1].SchemaRegistryUrl;
        return new(source, await LiveCluster.StartAsync(targetBrokers, mirrorSource: source, mirroredRegistryUrl: url));
    }

    internal static async Task<LiveCluster> StartSourceAsync(int brokers = 1, TestObjectStore? store = null)
    {
        var source = await LiveCluster.StartAsync(brokers, store: store);
        await source.Client.Admin.SetUserPasswordAsync(LiveCluster.MirrorUser, LiveCluster.Password, ct: Ct);
        await source.Client.Admin.CreateAclsAsync(
            [
                new(Principal, AclOperation.Read, AclResource.Topic, "*"),
                new(Principal, AclOperation.DescribeConfigs, AclResource.Topic, "*"),
                new(Principal, AclOperation.Describe, AclResource.Group, "*"),
                new(Principal, AclOperation.Describe, AclResource.Cluster, AclRule.ClusterName),
                new(Principal, AclOperation.DescribeConfigs, AclResource.Cluster, AclRule.ClusterName),
            ],
            Ct
        );
        await new CliScenario(source).SettleAsync();
        return source;
    }

    /// <summary>
    /// For the examples in the help: the source has the topic <c>payments</c> and the group <c>billing</c>.
    /// </summary>
    internal static VerbTraits Traits(bool isStarted) =>
        new()
        {
            OwnBrokers = 1,
            HasMirrorSource = true,
            Prepare = async scene =>
            {
                var source = scene.Live.MirrorSource!.PlainAdministrator();
                await source.DoAsync(scene.Own("topic create payments"));
                await source.DoAsync(scene.Own("produce payments"), "paid\n");
                await source.DoAsync(scene.Own("consume payments -g billing -n 1"));
                if (isStarted)
                {
                    await scene.DoAsync("mirror start kafka");
                    await scene.Shell.UntilAsync("mirror status -o json", IsCaughtUp);
                }

                return null;
            },
        };

    /// <summary>Returns every field of every record, in the order of partitions and offsets.</summary>
    internal static async Task<List<string>> ReadAsync(
        LiveCluster cluster,
        string topic,
        Isolation isolation = Isolation.ReadCommitted
    )
    {
        await using var reader = cluster.Client.CreateReader(
            topic,
            new ReaderOptions<string, string> { Isolation = isolation }
        );
        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        return
        [
            .. from each in records
            orderby each.Partition, each.Offset
            let headers = each.Headers.Select(static header =>
                $"{header.Key}:{Convert.ToHexString(header.Value ?? [])}"
            )
            select $"{each.Partition}@{each.Offset} {each.Key}={each.Value} {each.Timestamp:O} {string.Join(',', headers)}",
        ];
    }

    /// <summary>Moves the cluster's clock until compaction has left that many records.</summary>
    internal static Task CompactAsync(LiveCluster cluster, string topic, int until) =>
        Waiting.UntilAsync(async () =>
        {
            await cluster.Cluster.Time.AdvanceAsync(TimeSpan.FromMinutes(2));
            return (await ReadAsync(cluster, topic)).Count == until;
        });

    internal static string[] CodesOf(JsonElement owner) =>
        [
            .. owner
                .GetProperty("problems")
                .EnumerateArray()
                .Select(static each => each.GetProperty("code").GetString()!),
        ];

    /// <summary>Creates a topic at the source, and writes the values 0, 1, ... to its partitions in turn.</summary>
    internal async Task CreateAsync(string topic, int records, int partitions = 1, string configs = "")
    {
        await AtSource.DoAsync($"topic create {topic} -p {partitions} {configs}");
        await new CliScenario(source).SettleAsync();
        await WriteAsync(topic, records, partitions);
    }

    internal async Task WriteAsync(string topic, int records, int partitions = 1)
    {
        await using var producer = source.Client.CreateProducer<string, string>();
        for (var i = 0; i < records; i++)
            await producer.EnqueueAsync(topic, $"k{i}", $"{i}", new RecordOptions { Partition = i % partitions }, Ct);
        await producer.FlushAsync(Ct);
    }

    /// <summary>Starts the mirror, and waits until it has no lag.</summary>
    internal async Task MirrorAsync(string options = "")
    {
        await AtTarget.DoAsync($"mirror start kafka {options}");
        await AtTarget.UntilAsync("mirror status -o json", IsCaughtUp);
    }

    /// <summary>
    /// Waits until the topic has the source's log start and end offsets, and then compares the records.
    /// </summary>
    internal async Task AssertCopiedAsync(string topic)
    {
        await AwaitOffsetsAsync(topic);
        foreach (var isolation in Enum.GetValues<Isolation>())
            Assert.Equal(await ReadAsync(source, topic, isolation), await ReadAsync(target, topic, isolation));
    }

    internal async Task AwaitOffsetsAsync(string topic)
    {
        await AtTarget.UntilAsync($"topic describe {topic}", static outcome => outcome.ExitCode == ExitCode.Success);
        await Waiting.UntilAsync(async () => await RangesAsync(source) == await RangesAsync(target));

        async Task<string> RangesAsync(LiveCluster cluster)
        {
            var starts = await cluster.Client.Admin.ListOffsetsAsync(topic, Position.Earliest, Ct);
            var ends = await cluster.Client.Admin.ListOffsetsAsync(topic, Position.End, Ct);
            return string.Join(' ', starts.Concat(ends).OrderBy(static each => each.Key));
        }
    }

    /// <summary>
    /// Lets the mirror notice the deletion first. Otherwise it may compare the logs by name, and report a divergence.
    /// </summary>
    internal async Task RecreateAtSourceAsync(string topic, int records)
    {
        await AtSource.DoAsync($"topic delete {topic} --yes");
        await AwaitProblemAsync("deleted");
        await CreateAsync(topic, records: records);
    }

    /// <summary>Waits until <c>mirror status</c> reports a problem, and returns the resources that have it.</summary>
    internal async Task<string[]> AwaitProblemAsync(string code)
    {
        var status = await AtTarget.UntilAsync("mirror status -o json", outcome =>
            outcome.Items is [var mirror] && CodesOf(mirror).Contains(code)
        );
        return
        [
            .. from problem in status.Items[0].GetProperty("problems").EnumerateArray()
            where problem.GetProperty("code").GetString() == code
            from resource in problem.GetProperty("resources").EnumerateArray()
            select resource.GetString()!,
        ];
    }

    internal Task AwaitGroupOffsetAsync(string group, string topic, long offset) =>
        Waiting.UntilAsync(async () =>
            (await target.Client.Admin.ListGroupOffsetsAsync(group, Ct)).GetValueOrDefault(
                new TopicPartition(topic, 0),
                -1
            ) == offset
        );

    internal Task CommitAtSourceAsync(string group, string topic, long offset) =>
        source.Client.Admin.AlterGroupOffsetsAsync(
            group,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = offset },
            Ct
        );

    public async ValueTask DisposeAsync()
    {
        await target.DisposeAsync();
        await source.DisposeAsync();
    }

    private static bool IsCaughtUp(Outcome status) =>
        status is { ExitCode: ExitCode.Success, Items: [var mirror] } && mirror.GetProperty("lag").ToString() == "0";
}
