namespace RaftLog.Client;

/// <summary>A place in each partition of a topic: where to start reading, or where to end.</summary>
public sealed class Position
{
    /// <summary>ListOffsets' number for the end.</summary>
    private const long EndTimestamp = -1;

    /// <summary>ListOffsets' number for the start.</summary>
    private const long EarliestTimestamp = -2;

    private Position(long timestamp, IReadOnlyDictionary<int, long>? offsets = null, Position? others = null) =>
        (Timestamp, Offsets, Others) = (timestamp, offsets, others);

    /// <summary>The first record that there still is.</summary>
    public static Position Earliest { get; } = new(EarliestTimestamp);

    /// <summary>Behind the last record that there is when the call begins. With <see cref="Isolation.ReadCommitted"/>, before any open transaction.</summary>
    public static Position End { get; } = new(EndTimestamp);

    /// <summary>Milliseconds since 1970, or one of ListOffsets' negative numbers.</summary>
    internal long Timestamp { get; }

    internal IReadOnlyDictionary<int, long>? Offsets { get; }

    /// <summary>Where partitions without one of <see cref="Offsets"/> are; null to leave them out.</summary>
    internal Position? Others { get; }

    /// <summary>The first record of this time or a later one; the end when there is none.</summary>
    public static Position AtTime(DateTimeOffset time) => new(Math.Max(0, time.ToUnixTimeMilliseconds()));

    /// <summary>
    /// An offset for each partition. Partitions without one are left out: they are not read, moved or trimmed. A program that resumes with offsets that it
    /// has kept says where the others start, too: see <see cref="AtOffsets(IReadOnlyDictionary{int, long}, Position)"/>.
    /// </summary>
    /// <param name="offsets">The offset of each partition.</param>
    public static Position AtOffsets(IReadOnlyDictionary<int, long> offsets) => new(0, Checked(offsets));

    /// <summary>
    /// An offset for some partitions, such as those that a program has kept, and a position for all others. With <see cref="Earliest"/>, a program that
    /// resumes misses nothing in partitions that were empty or not there when it kept its offsets.
    /// </summary>
    /// <param name="offsets">The offset of each partition that has one.</param>
    /// <param name="others">Where all other partitions are.</param>
    public static Position AtOffsets(IReadOnlyDictionary<int, long> offsets, Position others)
    {
        ArgumentNullException.ThrowIfNull(others);
        return new Position(0, Checked(offsets), others);
    }

    /// <summary>True for a partition that is wanted from its first record on, whichever that is.</summary>
    internal bool IsEarliest(int partition) =>
        Offsets is null ? Timestamp == EarliestTimestamp : !Offsets.ContainsKey(partition) && Others is not null && Others.IsEarliest(partition);

    private static Dictionary<int, long> Checked(IReadOnlyDictionary<int, long> offsets)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        foreach (var (partition, offset) in offsets)
        {
            if (partition < 0 || offset < 0) throw new ArgumentException($"Partition {partition} at offset {offset}: neither may be negative.", nameof(offsets));
        }

        return new Dictionary<int, long>(offsets);
    }
}
