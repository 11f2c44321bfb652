using System.Text.Json;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Primitives;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>A standby that has faults of its own when its primary is lost.</summary>
public sealed class StandbyTests
{
    private const string Group = "billing";

    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public Task A_restarted_controller_knows_the_last_checkpoint_of_a_lost_source() =>
        SimulateAsync(async () =>
        {
            var (primary, standby) = await StartMirrorAsync();
            var first = await ReadCheckpointAsync(standby);
            await EventuallyAsync(async () => await ReadCheckpointAsync(standby) > first);
            primary.Kill(1);
            await CurrentWorld.DelayAsync(TimeSpan.FromMinutes(1));
            var last = await ReadCheckpointAsync(standby);

            standby.Kill(1, 2, 3);
            await standby.StartAllAsync(1, 2, 3);

            Assert.True(last > first);
            Assert.Equal(last, await ReadCheckpointAsync(standby));
        });

    [Fact]
    public Task No_checkpoint_time_is_stored_while_a_broker_may_not_read_it() =>
        SimulateAsync(async () =>
        {
            var (_, standby) = await StartMirrorAsync(ClusterFeatures.MirrorCheckpointLevel - 1);
            var first = await ReadCheckpointAsync(standby);

            await EventuallyAsync(async () => await ReadCheckpointAsync(standby) > first);

            Assert.Null(standby.Image(1).Mirrors["primary"].CheckpointAtMs);
        });

    /// <summary>Completes at the first checkpoint, which has one record, and the group's offset 0.</summary>
    private static async Task<(ScenarioCluster Primary, ScenarioCluster Standby)> StartMirrorAsync(
        int formatLevel = ClusterFeatures.FormatLevelMax
    )
    {
        var primary = await ScenarioCluster.FormedAsync(1);
        await primary.Operator.CreateTopicAsync(Orders.Topic, partitions: 1, replicas: 1);
        await primary.ProduceAsync(Orders.Topic);
        await primary.Operator.CommitAsync(Group, Orders, 0);
        var standby = new ScenarioCluster(3, source: primary) { FormatLevelMax = formatLevel };
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(id =>
                    standby.StartAsync(id, static options =>
                        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "1"
                    )
                )
        );
        await ApplyAsync(standby, "start", "{}");
        await EventuallyAsync(async () => await ReadCheckpointAsync(standby) is not null);
        return (primary, standby);
    }

    private static async Task<long?> ReadCheckpointAsync(ScenarioCluster standby) =>
        (await standby.Operator.Api.GetAsync<MirrorList>("mirrors"))?.Items[0].CheckpointAt;

    /// <summary>Returns the codes of the problems.</summary>
    private static async Task<List<string>> ApplyAsync(ScenarioCluster standby, string verb, string json)
    {
        var (_, text, _) = await standby[1]
            .SendAsync(HttpMethod.Post, $"{AdminContract.ApiPrefix}mirrors/primary/{verb}", json);
        var receipt = JsonSerializer.Deserialize(text, ApiJson.Default.MirrorReceipt);
        Assert.True(receipt is { IsApplied: true }, text);
        return [.. receipt.Problems.Select(static each => each.Code)];
    }
}
