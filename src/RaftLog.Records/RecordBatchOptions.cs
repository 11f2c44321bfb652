using RaftLog.Primitives;

namespace RaftLog.Records;

/// <summary>The header of a batch to be built; the defaults are those of a plain producer.</summary>
public sealed record RecordBatchOptions
{
    /// <summary>The options of a non-idempotent producer.</summary>
    public static RecordBatchOptions Plain { get; } = new();

    /// <summary>Offset of the first record.</summary>
    public Offset BaseOffset { get; init; }

    /// <summary>Partition leader epoch.</summary>
    public Term LeaderEpoch { get; init; } = Term.None;

    /// <summary>The compression codec.</summary>
    public CompressionCodec Codec { get; init; }

    /// <summary>See <see cref="RecordCompression.Compress"/>.</summary>
    public int? CompressionLevel { get; init; }

    /// <summary>The producer id; -1 if the producer is not idempotent.</summary>
    public long ProducerId { get; init; } = RecordBatchHeader.NoProducerId;

    /// <summary>The producer epoch; -1 if the producer is not idempotent.</summary>
    public short ProducerEpoch { get; init; } = -1;

    /// <summary>Sequence number of the first record; -1 without idempotence.</summary>
    public int BaseSequence { get; init; } = -1;

    /// <summary>Part of a transaction.</summary>
    public bool IsTransactional { get; init; }

    /// <summary>A control batch; see <see cref="ControlBatch"/>.</summary>
    public bool IsControl { get; init; }
}
