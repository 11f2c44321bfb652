using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Transactions;

/// <summary>Runs the guide's recipes for errors that a plain retry does not fix.</summary>
public abstract class RecoveryRecipeTests(BrokerUnderTest broker) : TransactionTestBase(broker, isV2: true)
{
    [Fact]
    public async Task A_transactional_loop_replaces_an_output_that_is_too_large()
    {
        var input = await Client.CreateFilledAsync(partitions: 1, [1, 2 * RecordBytesMax, 3]);
        await using var producer = NewProducer();
        await using var consumer = Client.CreateConsumer<string, int>(
            new()
            {
                GroupId = Name,
                Topics = [input],
                AckMode = AckMode.Transactional,
            }
        );

        var tooLarge = new HashSet<(int Partition, long Offset)>();
        await foreach (var batch in consumer.ReadBatchesAsync(Ct))
        {
            var deliveries = new List<(long Offset, Delivery Delivery)>();
            try
            {
                await using var transaction = await producer.BeginTransactionAsync(Ct);
                foreach (var order in batch)
                {
                    var output = tooLarge.Contains((order.Partition, order.Offset))
                        ? "failed"
                        : new string('x', order.Value);
                    deliveries.Add((order.Offset, await transaction.EnqueueAsync(Name, "k", output, ct: Ct)));
                }

                await transaction.SendOffsetsAsync(batch, Ct);
                await transaction.CommitAsync(Ct);
                if (batch[^1].Offset == 2)
                    break;
            }
            catch (RaftLogException e) when (!e.IsFatal)
            {
                foreach (var (offset, delivery) in deliveries)
                {
                    try
                    {
                        await delivery;
                    }
                    catch (RaftLogException failure)
                    {
                        if (failure.ErrorCode == ErrorCode.MessageTooLarge)
                            tooLarge.Add((batch.Partition, offset));
                    }
                }
            }
        }

        Assert.Equal("failed x xxx", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_resuming_reader_moves_past_offsets_that_were_deleted()
    {
        var topic = await Client.CreateFilledAsync(partitions: 2, [0, 1, 2]);
        await Client.Admin.DeleteRecordsAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 2 }), Ct);
        await using var reader = Client.CreateReader<string, int>(topic);
        var next = new Dictionary<int, long> { [0] = 1, [1] = 1 };
        var read = new List<(int, long)>();

        while (true)
        {
            try
            {
                await foreach (var record in reader.ResumeAsync(next, Position.End, Ct))
                    read.Add((record.Partition, record.Offset));
                break;
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.OffsetOutOfRange)
            {
                var earliest = await Client.Admin.ListOffsetsAsync(reader.Topic, Position.Earliest, Ct);
                var deleted = earliest
                    .Where(first => next.TryGetValue(first.Key, out var offset) && offset < first.Value)
                    .ToList();
                if (deleted.Count == 0)
                    throw;
                foreach (var (partition, first) in deleted)
                    next[partition] = first;
            }
        }

        Assert.Equal([(0, 2), (1, 1), (1, 2)], read.Order());
    }
}

public class RecoveryRecipeTestsOnRaftLog(RaftLogBroker broker)
    : RecoveryRecipeTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class RecoveryRecipeTestsOnKafka(KafkaBroker broker) : RecoveryRecipeTests(broker);
