namespace RaftLog.Records;

/// <summary>
/// The constraints that a topic and a request place on a produced batch. Start from <see cref="Default"/>.
/// </summary>
public readonly record struct BatchValidationRules
{
    /// <summary>Kafka's default of <c>message.timestamp.after.max.ms</c>: one hour.</summary>
    public const long DefaultTimestampAfterMaxMs = 3_600_000;

    /// <summary>Kafka's defaults for a topic, at time <paramref name="nowMs"/>.</summary>
    /// <param name="nowMs">The broker's clock in milliseconds since 1970.</param>
    public static BatchValidationRules Default(long nowMs) =>
        new()
        {
            BatchBytesMax = RecordBatch.DefaultBytesMax,
            DecompressedBytesMax = 64 << 20,
            TimestampType = TimestampType.CreateTime,
            NowMs = nowMs,
            TimestampBeforeMaxMs = long.MaxValue,
            TimestampAfterMaxMs = DefaultTimestampAfterMaxMs,
            AllowTransactional = true,
            AllowZstd = true,
        };

    /// <summary><c>max.message.bytes</c>: the maximum size of the whole batch, as the producer sent it.</summary>
    public int BatchBytesMax { get; init; }

    /// <summary>The limit on a batch's decompressed size, in bytes. Bounds the CPU time per batch.</summary>
    public int DecompressedBytesMax { get; init; }

    /// <summary>The topic is compacted: every record needs a key.</summary>
    public bool RequireKeys { get; init; }

    /// <summary>
    /// <c>message.timestamp.type</c>. With log append time the records' own timestamps do not matter.
    /// </summary>
    public TimestampType TimestampType { get; init; }

    /// <summary>The broker's clock in milliseconds since 1970.</summary>
    public long NowMs { get; init; }

    /// <summary>
    /// <c>message.timestamp.before.max.ms</c>: how far a timestamp may lie before <see cref="NowMs"/>, inclusive.
    /// </summary>
    public long TimestampBeforeMaxMs { get; init; }

    /// <summary>
    /// <c>message.timestamp.after.max.ms</c>: how far a timestamp may lie after <see cref="NowMs"/>, inclusive.
    /// </summary>
    public long TimestampAfterMaxMs { get; init; }

    /// <summary>The earliest timestamp a record may have, inclusive.</summary>
    public long EarliestMs =>
        TimestampType == TimestampType.CreateTime ? SaturatingAdd(NowMs, -TimestampBeforeMaxMs) : long.MinValue;

    /// <summary>The latest timestamp a record may have, inclusive.</summary>
    public long LatestMs =>
        TimestampType == TimestampType.CreateTime ? SaturatingAdd(NowMs, TimestampAfterMaxMs) : long.MaxValue;

    /// <summary>Whether transactional batches are allowed.</summary>
    public bool AllowTransactional { get; init; }

    /// <summary>Produce requests before version 7 may not carry zstd (KIP-110).</summary>
    public bool AllowZstd { get; init; }

    private static long SaturatingAdd(long a, long b)
    {
        var sum = unchecked(a + b);
        if (((a ^ sum) & (b ^ sum)) >= 0)
            return sum;
        return a < 0 ? long.MinValue : long.MaxValue;
    }
}
