using RaftLog.Primitives;

namespace RaftLog.Server.Configuration;

/// <summary>Suggests corrections for misspelled names.</summary>
internal static class Suggestion
{
    public static string? For(string typed, IEnumerable<string> candidates) => Spelling.Closest(typed, candidates);

    /// <summary>
    /// Returns the suffix of an "unknown key" message: the closest name, or else all candidates if there are few.
    /// </summary>
    public static string Hint(string typed, IReadOnlyCollection<string> candidates)
    {
        var nearest = For(typed, candidates);
        if (nearest is not null)
            return $"; did you mean '{nearest}'?";
        return candidates.Count is > 0 and <= 10 ? "; expected one of " + string.Join(", ", candidates) : "";
    }
}
