namespace RaftLog.Server.AdminApi;

/// <summary>Arithmetic on figures that may be unknown.</summary>
internal static class Figures
{
    /// <summary>How far a position is behind an end. The two are read at different moments, so it may seem to be ahead.</summary>
    internal static long? Lag(long? position, long? end) => end - position is { } lag ? Math.Max(0, lag) : null;

    /// <summary>Unknown when a part is, and when there are no parts: a sum of some would pass for that of all.</summary>
    internal static long? Sum(IEnumerable<long?> parts)
    {
        long? sum = null;
        foreach (var part in parts)
        {
            if (part is null) return null;
            sum = (sum ?? 0) + part;
        }

        return sum;
    }
}
