using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>ListOffsets by timestamp, where the result may be in a corrupt range.</summary>
public sealed class CorruptTimestampLookupTests
{
    private const long MaxTimestamp = -3;

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_lookup_skips_corrupt_records_only_once_no_replica_has_them()
    {
        await using var topic = await CorruptTopic.CreateAsync(3);
        await topic.ProduceAsync($"a={CorruptTopic.Marked}", "b=intact");
        await topic.StopAndCorruptAsync();
        await topic.StartAsync(1, 2);

        Assert.Equal((ErrorCode.KafkaStorageError, -1L), await LookUpAsync(topic, timestamp: 0));
        Assert.Equal((ErrorCode.KafkaStorageError, -1L), await LookUpAsync(topic, MaxTimestamp));

        await topic.StartAsync(3);
        await BrokerCluster.EventuallyAsync(async () => await LookUpAsync(topic, timestamp: 0) is (ErrorCode.None, 1));
    }

    private static async Task<(ErrorCode Error, long Offset)> LookUpAsync(CorruptTopic topic, long timestamp)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = "t", Partitions = [new() { Timestamp = timestamp }] }],
        };
        var response = await topic.Kafka.RoundTripAsync<ListOffsetsResponse>(request, 7, static each =>
            each.Topics[0].Partitions[0].ErrorCode is ErrorCode.None or ErrorCode.KafkaStorageError
        );
        var row = response.Topics[0].Partitions[0];
        return (row.ErrorCode, row.Offset);
    }
}
