using RaftLog.Records;

namespace RaftLog.Exchange.Clients;

/// <summary>One Kafka client that writes records to partition 0 of a topic, and reads them from there.</summary>
internal abstract class ExchangeClient
{
    internal abstract string Name { get; }

    /// <summary>The reason that the client is unavailable on this machine; null if it is available.</summary>
    internal virtual string? Lacks => null;

    /// <summary>The sample records that this client can write and read.</summary>
    internal virtual IReadOnlyList<ExchangedRecord> Records => Samples.All;

    /// <summary>The supported compression codecs.</summary>
    internal virtual IReadOnlyList<CompressionCodec> Codecs { get; } = Enum.GetValues<CompressionCodec>();

    /// <summary>False if the client cannot set record timestamps explicitly.</summary>
    internal virtual bool SetsTimestamps => true;

    internal abstract Task WriteAsync(string topic, CompressionCodec codec, IReadOnlyList<ExchangedRecord> records);

    /// <summary>Reads this many records from the beginning.</summary>
    internal abstract Task<IReadOnlyList<ExchangedRecord>> ReadAsync(string topic, int count);
}
