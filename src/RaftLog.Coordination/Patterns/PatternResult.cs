using System.Collections.Immutable;

namespace RaftLog.Coordination.Patterns;

/// <summary>The outcome of matching a client's regular expression against topic names or transactional ids.</summary>
/// <param name="Names">The names that match as a whole, in their given order.</param>
/// <param name="Problem">The reason for rejecting the expression; null when it was matched against every name.</param>
/// <param name="IsOverBudget">True if matching exceeded the limit on steps.</param>
public sealed record PatternResult(ImmutableArray<string> Names, string? Problem = null, bool IsOverBudget = false)
{
    /// <summary>
    /// Compiles an expression in RE2's syntax and matches it. A step is one visit of an NFA state, or one comparison
    /// with a range of characters.
    /// </summary>
    public static PatternResult Of(string pattern, IEnumerable<string> names, long stepsMax)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        ArgumentNullException.ThrowIfNull(names);
        if (!PatternCompiler.TryCompile(pattern, out var states, out var problem))
            return new([], problem);
        var matcher = new NfaMatcher(states, stepsMax);
        var found = ImmutableArray.CreateBuilder<string>();
        foreach (var name in names)
        {
            if (matcher.Matches(name) is not { } isMatch)
                return new(
                    [],
                    $"matching takes more than {stepsMax} steps; use a simpler expression",
                    IsOverBudget: true
                );
            if (isMatch)
                found.Add(name);
        }

        return new(found.ToImmutable());
    }
}
