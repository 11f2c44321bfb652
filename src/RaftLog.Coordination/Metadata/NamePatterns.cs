namespace RaftLog.Coordination.Metadata;

/// <summary>Matches names against patterns in which <c>*</c> stands for any text.</summary>
public static class NamePatterns
{
    /// <summary>The pattern that matches every name.</summary>
    public const string All = "*";

    /// <summary>True if one of the patterns matches the whole name.</summary>
    public static bool AnyMatches(IEnumerable<string> patterns, string name) =>
        patterns.Any(pattern => Matches(pattern, name));

    /// <summary>True if the pattern matches the whole name.</summary>
    public static bool Matches(string pattern, string name)
    {
        if (pattern.Split('*') is not [var prefix, .. var parts, var suffix])
            return pattern == name;
        if (!name.StartsWith(prefix, StringComparison.Ordinal))
            return false;
        var rest = name.AsSpan(prefix.Length);
        foreach (var part in parts)
        {
            var at = rest.IndexOf(part, StringComparison.Ordinal);
            if (at < 0)
                return false;
            rest = rest[(at + part.Length)..];
        }

        return rest.EndsWith(suffix, StringComparison.Ordinal);
    }
}
