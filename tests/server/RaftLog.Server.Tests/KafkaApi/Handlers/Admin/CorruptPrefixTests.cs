using RaftLog.Admin.Models;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.Integration;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>DeleteRecords on a compact-only topic.</summary>
public sealed class CorruptPrefixTests
{
    private const string Corrupt = CorruptTopic.Marked;

    [Theory]
    [InlineData($"a={Corrupt} b=1|c=1", 0, 2, true)] // only corrupt offsets
    [InlineData($"a={Corrupt} b=1|c=1", 0, 1, false)] // inside the range
    [InlineData($"a={Corrupt} b=1|c=1", 0, 0, false)] // no corruption before the offset
    [InlineData($"a={Corrupt} b=1|c=1", 0, 3, false)] // a live record after the range
    [InlineData($"a={Corrupt} b=1|c=1", 0, -1, false)]
    [InlineData($"a={Corrupt} b=1|c=1", 0, 9, false)]
    [InlineData($"a=1|b={Corrupt}|c=1", 1, 2, false)] // a live record before the range
    [InlineData($"a=1|b={Corrupt}|c=1|a=2 c=2", 1, 3, true)] // superseded records on both sides
    [InlineData($"a=1|b={Corrupt}|a=2|c=1", 1, 3, false)] // the superseding record is deleted too
    [InlineData($"a=1|b={Corrupt}|a=2 a=3", 1, 3, true)] // the offset splits a batch
    [InlineData($"a=1|a={Corrupt}|c=1", 1, 2, false)] // a corrupt record supersedes nothing
    [InlineData($"a=1|a=2|b={Corrupt}|c=1", 2, 1, false)] // superseded, but no corruption before the offset
    public async Task DeleteRecords_is_accepted_only_if_no_live_readable_record_is_lost(
        string batches,
        long corruptOffset,
        long before,
        bool isAccepted
    )
    {
        await using var topic = await CorruptTopic.CreateAsync(1, "compact");
        await topic.ProduceAsync(batches.Split('|'));
        await topic.StopAndCorruptAsync();
        await topic.StartAsync(1);
        await topic.FindAsync(CorruptRangeState.Lost, corruptOffset);

        var row = await DeleteAsync(topic, before);

        Assert.Equal(
            isAccepted ? (ErrorCode.None, before) : (ErrorCode.PolicyViolation, -1),
            (row.ErrorCode, row.LowWatermark)
        );
        Assert.Equal(isAccepted, (await topic.FetchAsync(0)).ErrorCode == ErrorCode.OffsetOutOfRange);
    }

    [Theory]
    [InlineData(true, ErrorCode.None)]
    [InlineData(false, ErrorCode.PolicyViolation)]
    public async Task Only_a_committed_transaction_supersedes_a_record(bool commits, ErrorCode expected)
    {
        await using var topic = await CorruptTopic.CreateAsync(1, "compact");
        await topic.ProduceAsync("a=1", $"b={Corrupt}", "c=1");
        await topic.StopAndCorruptAsync();
        await topic.StartAsync(1);
        await topic.FindAsync(CorruptRangeState.Lost, 1);
        await topic.Kafka.CoordinatorAsync();
        var init = await topic.Kafka.RoundTripAsync<InitProducerIdResponse>(TransactionRequests.Init("tx"), 4);
        var producer = new ProducerIdentity(init.ProducerId, init.ProducerEpoch);
        var options = new RecordBatchOptions
        {
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            BaseSequence = 0,
            IsTransactional = true,
        };
        var produce = Batches.Produce(
            "t",
            0,
            new RecordBatchBuilder(options)
                .Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "a"u8.ToArray(), "2"u8.ToArray())
                .ToArray()
        );
        produce.TransactionalId = "tx";
        await topic.Kafka.RoundTripAsync<AddPartitionsToTxnResponse>(TransactionRequests.Add("tx", producer, "t"), 3);
        Assert.Equal(ErrorCode.None, await topic.Kafka.ErrorAsync<ProduceResponse>(produce, 9));
        Assert.Equal(ErrorCode.PolicyViolation, (await DeleteAsync(topic, 2)).ErrorCode);

        await topic.Kafka.RoundTripAsync<EndTxnResponse>(TransactionRequests.End("tx", producer, commits), 3);
        await BrokerCluster.EventuallyAsync(async () => (await topic.FetchAsync(2)).LastStableOffset == 5);

        Assert.Equal(expected, (await DeleteAsync(topic, 2)).ErrorCode);
    }

    private static async Task<DeleteRecordsResponse.DeleteRecordsPartitionResult> DeleteAsync(
        CorruptTopic topic,
        long before
    ) =>
        (await topic.Kafka.RoundTripAsync<DeleteRecordsResponse>(AdminRequests.DeleteRecords("t", (0, before)), 2))
            .Topics[0]
            .Partitions[0];
}
