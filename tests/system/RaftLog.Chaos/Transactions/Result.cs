using System.Globalization;

namespace RaftLog.Chaos.Transactions;

/// <summary>A worker's output record and the position at which it was consumed.</summary>
/// <param name="Topic">The output topic.</param>
/// <param name="Partition">The output partition.</param>
/// <param name="Offset">The output offset.</param>
/// <param name="Group">The worker's consumer group.</param>
/// <param name="InputPartition">The input record's partition.</param>
/// <param name="InputOffset">The input record's offset.</param>
/// <param name="Transaction">The worker's name for the transaction; unique within the run.</param>
internal sealed record Result(
    string Topic,
    int Partition,
    long Offset,
    string Group,
    int InputPartition,
    long InputOffset,
    string Transaction
)
{
    /// <summary>Results with the same route have to keep the order of their input.</summary>
    internal (string Group, int InputPartition, string Topic, int Partition) Route =>
        (Group, InputPartition, Topic, Partition);

    /// <summary>
    /// Parses a record whose key is <c>GROUP PARTITION OFFSET</c> and whose value is the transaction name.
    /// </summary>
    internal static Result Of(Confluent.Kafka.ConsumeResult<string, string> record) =>
        record.Message.Key.Split(' ') is [var group, var partition, var offset]
            ? new Result(
                record.Topic,
                record.Partition,
                record.Offset,
                group,
                int.Parse(partition, CultureInfo.InvariantCulture),
                long.Parse(offset, CultureInfo.InvariantCulture),
                record.Message.Value
            )
            : throw new InvalidDataException(
                $"{record.TopicPartitionOffset}: no worker writes the key '{record.Message.Key}'."
            );
}
