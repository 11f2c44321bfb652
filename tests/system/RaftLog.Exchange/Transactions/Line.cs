using Confluent.Kafka;

namespace RaftLog.Exchange.Transactions;

/// <summary>A record of text at its offset.</summary>
internal sealed record Line(long Offset, string Key, string? Value)
{
    /// <summary>Writes a value under each of the keys, as one batch.</summary>
    internal static Task<Line[]> WriteAsync(
        IProducer<string, string?> producer,
        string topic,
        IEnumerable<int> keys,
        string? value
    ) =>
        Task.WhenAll(
            keys.Select(async key =>
            {
                var written = await producer.ProduceAsync(
                    topic,
                    new Message<string, string?> { Key = $"key-{key}", Value = value }
                );
                return new Line(written.Offset, written.Key, value);
            })
        );

    /// <summary>Formats the record as a <see cref="Follower"/> prints it.</summary>
    public override string ToString() => $"Offset:{Offset}\t{Key}\t{Value ?? "NULL"}";
}
