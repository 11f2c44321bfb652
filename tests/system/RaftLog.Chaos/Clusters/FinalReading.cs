using Confluent.Kafka;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Clusters;

/// <summary>The final read: a new consumer reads the whole topic.</summary>
internal static class FinalReading
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    /// <param name="create">Creates a consumer that reports partition EOF.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="partitions">The topic's partition count.</param>
    /// <param name="history">Receives the records that are read.</param>
    /// <param name="paddingBytes">The padding that the producers added to each value.</param>
    internal static void Read(
        Func<IConsumer<Ignore, byte[]>> create,
        string topic,
        int partitions,
        History history,
        int paddingBytes = 0
    )
    {
        using var consumer = create();
        for (var partition = 0; partition < partitions; partition++)
        {
            consumer.Assign(new TopicPartitionOffset(topic, partition, 0));
            history.Record(HistoryEvent.FinalStart(partition, 0));
            while (true)
            {
                var result = consumer.Consume(SilenceMax)
                    ?? throw new TimeoutException(
                        $"Nothing could be read from {topic}-{partition} for {SilenceMax.TotalSeconds} s."
                    );
                if (result.IsPartitionEOF)
                {
                    history.Record(HistoryEvent.FinalEnd(partition, result.Offset.Value));
                    break;
                }

                history.Record(
                    HistoryEvent.FinallyRead(
                        partition,
                        result.Offset.Value,
                        RecordValue.NumberIn(result.Message.Value, paddingBytes),
                        EpochOf(result)
                    )
                );
            }
        }
    }

    internal static int EpochOf(ConsumeResult<Ignore, byte[]> result) => result.LeaderEpoch ?? -1;
}
