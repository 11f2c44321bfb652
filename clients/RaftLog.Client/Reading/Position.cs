using System.ComponentModel;
using RaftLog.Client.Reading;

namespace RaftLog.Client;

/// <summary>A start or end position in each partition of a topic.</summary>
/// <remarks>In configuration, write <c>Earliest</c>, <c>End</c>, or a time such as 2030-01-31T08:00:00Z.</remarks>
[TypeConverter(typeof(PositionConverter))]
public sealed class Position
{
    /// <summary>The ListOffsets sentinel for the latest offset.</summary>
    private const long EndTimestamp = -1;

    /// <summary>The ListOffsets sentinel for the earliest offset.</summary>
    private const long EarliestTimestamp = -2;

    private Position(long timestamp, IReadOnlyDictionary<int, long>? offsets = null, Position? others = null) =>
        (Timestamp, Offsets, Others) = (timestamp, offsets, others);

    /// <summary>The oldest retained record (the log start offset).</summary>
    public static Position Earliest { get; } = new(EarliestTimestamp);

    /// <summary>
    /// The offset after the last record at the time of the call. With <see cref="Isolation.ReadCommitted"/>, the last
    /// stable offset.
    /// </summary>
    public static Position End { get; } = new(EndTimestamp);

    /// <summary>Unix milliseconds, or a negative ListOffsets sentinel.</summary>
    internal long Timestamp { get; }

    internal IReadOnlyDictionary<int, long>? Offsets { get; }

    /// <summary>The position of partitions that are not in <see cref="Offsets"/>; null to exclude them.</summary>
    internal Position? Others { get; }

    /// <summary>The first record with a timestamp at or after the given time, or the end if there is none.</summary>
    /// <remarks>The protocol cannot look up a time before 1970, so such a time means <see cref="Earliest"/>.</remarks>
    public static Position AtTime(DateTimeOffset time) =>
        time < DateTimeOffset.UnixEpoch ? Earliest : new(time.ToUnixTimeMilliseconds());

    /// <summary>
    /// An explicit offset per partition. Reads, seeks and record deletions skip unlisted partitions. To resume from
    /// stored offsets, use <see cref="AtOffsets(IReadOnlyDictionary{int, long}, Position)"/>, which also covers the
    /// unlisted partitions.
    /// </summary>
    /// <param name="offsets">The offset of each partition.</param>
    public static Position AtOffsets(IReadOnlyDictionary<int, long> offsets) => new(0, Checked(offsets));

    /// <summary>
    /// Explicit offsets for some partitions, and a fallback position for the rest. With <see cref="Earliest"/> as the
    /// fallback, resuming from stored offsets misses no records in partitions that were empty or did not exist yet.
    /// </summary>
    /// <param name="offsets">The offsets by partition.</param>
    /// <param name="others">The position of all other partitions.</param>
    public static Position AtOffsets(IReadOnlyDictionary<int, long> offsets, Position others)
    {
        ArgumentNullException.ThrowIfNull(others);
        return new Position(0, Checked(offsets), others);
    }

    /// <summary>Returns true if the partition starts at its earliest retained record.</summary>
    internal bool IsEarliest(int partition) =>
        Offsets is null
            ? Timestamp == EarliestTimestamp
            : !Offsets.ContainsKey(partition) && Others is not null && Others.IsEarliest(partition);

    private static Dictionary<int, long> Checked(IReadOnlyDictionary<int, long> offsets)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        foreach (var (partition, offset) in offsets)
        {
            if (partition < 0 || offset < 0)
                throw new ArgumentException(
                    $"Partition {partition} at offset {offset}: neither may be negative.",
                    nameof(offsets)
                );
        }

        return new Dictionary<int, long>(offsets);
    }
}
