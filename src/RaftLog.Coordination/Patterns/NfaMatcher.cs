namespace RaftLog.Coordination.Patterns;

/// <summary>
/// Matches whole names by simulating a Thompson NFA, within a budget of steps for all names together. Not thread-safe.
/// </summary>
/// <remarks>
/// .NET's non-backtracking engine caches DFA states, which takes hundreds of megabytes for some short patterns. This
/// matcher allocates nothing per name.
/// </remarks>
internal sealed class NfaMatcher(PatternState[] states, long stepsMax)
{
    private readonly long[] _reachedInGeneration = new long[states.Length];
    private Stack<int> _current = new();
    private Stack<int> _next = new();
    private long _generation;
    private long _steps;

    /// <summary>Returns whether the pattern matches the whole name, or null when the budget is exhausted.</summary>
    internal bool? Matches(string name)
    {
        _next.Push(0);
        for (var position = 0; _next.Count > 0; position++)
        {
            if (_steps > stepsMax)
                return null;
            (_current, _next) = (_next, _current);
            Advance(name, position);
            if (position == name.Length)
                return _reachedInGeneration[^1] == _generation;
        }

        return false;
    }

    private static bool IsWord(string name, int position) =>
        (uint)position < (uint)name.Length && (char.IsAsciiLetterOrDigit(name[position]) || name[position] == '_');

    private static bool Holds(PatternStateKind assertion, string name, int position) =>
        assertion switch
        {
            PatternStateKind.TextStart => position == 0,
            PatternStateKind.TextEnd => position == name.Length,
            PatternStateKind.LineStart => position == 0 || name[position - 1] == '\n',
            PatternStateKind.LineEnd => position == name.Length || name[position] == '\n',
            PatternStateKind.WordBoundary => IsWord(name, position - 1) != IsWord(name, position),
            PatternStateKind.NoWordBoundary => IsWord(name, position - 1) == IsWord(name, position),
            _ => false,
        };

    /// <summary>
    /// Visits each state that is reachable at a position once, and collects the states of the next position.
    /// </summary>
    private void Advance(string name, int position)
    {
        _generation++;
        while (_current.TryPop(out var index))
        {
            if (_reachedInGeneration[index] == _generation)
                continue;
            _reachedInGeneration[index] = _generation;
            _steps++;
            var (kind, distance, characters) = states[index];
            if (characters is not null)
            {
                _steps += characters.Cost;
                if (position < name.Length && characters.Contains(name[position]))
                    _next.Push(index + 1);
                continue;
            }

            if (kind is PatternStateKind.Jump or PatternStateKind.Fork)
                _current.Push(index + distance);
            if (kind == PatternStateKind.Fork || Holds(kind, name, position))
                _current.Push(index + 1);
        }
    }
}
