namespace RaftLog.Admin;

/// <summary>Arithmetic on values that may be unknown (null).</summary>
internal static class NullableMath
{
    /// <summary>
    /// Returns the distance from a position to an end offset. It is clamped to zero, because the two are read at
    /// different times.
    /// </summary>
    internal static long? Lag(long? position, long? end) => end - position is { } lag ? Math.Max(0, lag) : null;

    /// <summary>
    /// Returns null if there are no parts or any part is unknown, since a partial sum would be mistaken for the total.
    /// </summary>
    internal static long? Sum(IEnumerable<long?> parts)
    {
        long? sum = null;
        foreach (var part in parts)
        {
            if (part is null)
                return null;
            sum = (sum ?? 0) + part;
        }

        return sum;
    }
}
