namespace RaftLog.Client;

/// <summary>The distance of a consumer from the end of a partition.</summary>
/// <param name="Position">The consumer's position: see <see cref="Consumer{TKey,TValue}.GetPosition"/>.</param>
/// <param name="EndOffset">
/// The last stable offset; with <see cref="Isolation.ReadUncommitted"/>, the high watermark.
/// </param>
public readonly record struct PartitionLag(long Position, long EndOffset)
{
    /// <summary>
    /// The number of offsets left to read. Transaction markers and aborted or compacted records count until they are
    /// passed.
    /// </summary>
    public long Lag => Math.Max(0, EndOffset - Position);
}
