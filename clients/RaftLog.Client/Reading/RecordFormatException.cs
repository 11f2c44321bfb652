using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>
/// A record could not be deserialized. All earlier records of its partition were delivered. A consumer stays at the
/// record unless <see cref="ConsumerOptions{TKey,TValue}.OnDeserializationError"/> is set. To resume a reader, pass
/// each partition's next offset to <see cref="Position.AtOffsets(IReadOnlyDictionary{int, long}, Position)"/> and read
/// again.
/// </summary>
public sealed class RecordFormatException : Exception
{
    /// <summary>Creates the exception, for example in a unit test.</summary>
    /// <param name="record">The record as it is stored.</param>
    /// <param name="cause">The exception of the deserializer.</param>
    public RecordFormatException(ConsumedRecord<byte[], byte[]> record, Exception cause)
        : this(
            new TopicPartition(record.Topic, record.Partition),
            record.Offset,
            cause ?? throw new ArgumentNullException(nameof(cause))
        ) => Record = record;

    internal RecordFormatException(TopicPartition partition, long offset, Exception cause)
        : base(
            $"The record at offset {offset} of {partition} cannot be deserialized: {cause.Message} {Advice(offset, cause)}",
            cause
        ) => (Partition, Offset, IsRetriable) = (partition, offset, Failure.OfDeserializer(cause).IsTransient);

    /// <summary>The record's partition.</summary>
    public TopicPartition Partition { get; }

    /// <summary>The record's offset.</summary>
    public long Offset { get; }

    /// <summary>The record as it is stored: the bytes of its key and value, its headers and its timestamp.</summary>
    public ConsumedRecord<byte[], byte[]> Record { get; private set; }

    /// <summary>
    /// True unless the deserializer's exception proves that the record is malformed, as a <see cref="FormatException"/>
    /// does. The record may then be valid, for example during a schema registry outage.
    /// </summary>
    public bool IsRetriable { get; }

    /// <summary>Copies <see cref="Record"/> out of the batch that contains it.</summary>
    internal RecordFormatException WithRecordOf(in FetchedBatch batch)
    {
        var decoder = new BatchDecoder<byte[], byte[]>(Partition.Topic, Serdes.ByteArray, Serdes.ByteArray);
        if (decoder.Decode(batch with { From = Offset, End = Offset + 1 }, out _) is [var record])
            Record = record;
        return this;
    }

    private static string Advice(long offset, Exception cause) =>
        Failure.OfDeserializer(cause).Kind switch
        {
            FailureKind.Outage => "A service that the deserializer needs is unavailable: retry the record later.",
            FailureKind.Unknown =>
                "The record may be valid: retry it later. If it is malformed, make the deserializer throw a FormatException.",
            _ => $"To skip it, set OnDeserializationError in a consumer's options, or continue at offset {offset + 1}.",
        };
}
