using System.Globalization;

namespace RaftLog.Chaos.Transactions;

/// <summary>A record that a worker made, where a reader found it.</summary>
/// <param name="Topic">One of the outputs.</param>
/// <param name="Partition">Of that topic.</param>
/// <param name="Offset">In that partition.</param>
/// <param name="Group">Of the worker.</param>
/// <param name="InputPartition">Of the record that it was made from.</param>
/// <param name="InputOffset">Likewise.</param>
/// <param name="Transaction">What its worker calls the transaction; unique over the run.</param>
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

    /// <summary>From a record with the key <c>GROUP PARTITION OFFSET</c>, whose value names the transaction.</summary>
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
