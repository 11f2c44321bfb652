using System.Text;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>ListOffsets by timestamp, where the result may be in a corrupt range.</summary>
public sealed class CorruptTimestampLookupTests
{
    private const long MaxTimestamp = -3;
    private const string Marked = "corrupt-me";

    [Fact]
    public Task A_lookup_skips_corrupt_records_only_once_no_replica_has_them() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            int[] ids = [1, 2, 3];
            await cluster.CreateAsync("t", ids);
            await cluster.ProduceAsync("t", Marked);
            await cluster.ProduceAsync("t", "intact");
            await EventuallyAsync(() =>
                cluster.Brokers.All(static broker =>
                    broker.Node.Host.Partitions.Single().Status.HighWatermark.Value == 2
                )
            );
            await Task.WhenAll(ids.Select(cluster.StopAsync));
            foreach (var id in ids)
                CorruptMarkedValue(cluster.DiskOf(id));
            await cluster.StartAllAsync(1, 2);

            Assert.Equal((ErrorCode.KafkaStorageError, -1L), await LookUpAsync(cluster, timestamp: 0));
            Assert.Equal((ErrorCode.KafkaStorageError, -1L), await LookUpAsync(cluster, MaxTimestamp));

            await cluster.StartAsync(3);
            await EventuallyAsync(async () => await LookUpAsync(cluster, timestamp: 0) is (ErrorCode.None, 1));
        });

    private static async Task<(ErrorCode Error, long Offset)> LookUpAsync(ScenarioCluster cluster, long timestamp)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = "t", Partitions = [new() { Timestamp = timestamp }] }],
        };
        (ErrorCode Error, long Offset) result = default;
        await EventuallyAsync(async () =>
        {
            if (cluster.LeaderOf("t") is not { } leader)
                return false;
            using var client = leader.Connect();
            var response = await client.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(request, 7);
            var row = response.Topics[0].Partitions[0];
            result = (row.ErrorCode, row.Offset);
            return row.ErrorCode is ErrorCode.None or ErrorCode.KafkaStorageError;
        });
        return result;
    }

    private static void CorruptMarkedValue(SimulatedDisk disk)
    {
        var folder = disk.ListDirectories("").Single(static name => name.StartsWith("t-0.", StringComparison.Ordinal));
        var path = $"{folder}/00000000000000000001.log";
        using var file = disk.Open(path, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        disk.FlipBit(path, bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Marked)), 0);
    }
}
