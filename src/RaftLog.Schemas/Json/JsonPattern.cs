using System.Diagnostics;
using System.Text.RegularExpressions;

namespace RaftLog.Schemas.Json;

/// <summary>
/// A regular expression in a schema. It is compiled on first use, because the dialects differ and a registry must
/// store patterns that .NET cannot run.
/// </summary>
internal sealed class JsonPattern(string text)
{
    private const int CharsMax = 4000;
    private const int StepsPerMicrosecond = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);

    private Regex? _regex;

    internal string Text => text;

    /// <exception cref="SchemaException">The pattern is invalid, too long or too slow.</exception>
    internal bool IsMatch(string input, WorkBudget budget)
    {
        if (text.Length > CharsMax)
            throw new SchemaException($"the pattern {this} is longer than {CharsMax} characters");
        try
        {
            budget.Spend(_regex is null ? 200 + (text.Length * 20) : 4);
            _regex ??= new Regex(text, RegexOptions.CultureInvariant, Timeout);

            // The cost of backtracking is unknown in advance, so the budget is charged for the elapsed time.
            var started = Stopwatch.GetTimestamp();
            var isMatch = _regex.IsMatch(input);
            budget.Spend((long)(Stopwatch.GetElapsedTime(started).TotalMicroseconds * StepsPerMicrosecond));
            return isMatch;
        }
        catch (Exception e) when (e is ArgumentException or RegexMatchTimeoutException)
        {
            throw new SchemaException(
                $"the pattern {this} {(e is ArgumentException ? "is not a valid regular expression" : "takes too long to match")}"
            );
        }
    }

    public override string ToString() => $"'{SchemaException.Clip(text)}'";
}
