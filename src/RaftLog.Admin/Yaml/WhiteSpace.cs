using YamlDotNet.Core;

namespace RaftLog.Admin.Yaml;

/// <summary>
/// Handles invisible whitespace that YAML rejects: tab indentation, and no-break spaces copied from web pages.
/// </summary>
internal static class WhiteSpace
{
    private const char NoBreakSpace = '\u00a0';

    /// <summary>
    /// Replaces leading tabs with spaces on comment lines and blank lines. YAML allows tabs there, but YamlDotNet does
    /// not. Positions are preserved.
    /// </summary>
    internal static string ReplaceHarmlessTabs(string yaml)
    {
        if (!yaml.Contains('\t'))
            return yaml;
        var text = yaml.ToCharArray();
        foreach (var (start, end) in Indentations(yaml))
        {
            if (end == yaml.Length || yaml[end] is '\r' or '\n' or '#')
                text.AsSpan(start..end).Replace('\t', ' ');
        }

        return new string(text);
    }

    /// <summary>
    /// Finds the whitespace that caused a syntax error. YamlDotNet reports such errors at the preceding or following
    /// token.
    /// </summary>
    /// <param name="yaml">The file's text.</param>
    /// <param name="lineRead">The line of the last successfully parsed event.</param>
    /// <returns>The position and the fix, or null if whitespace did not cause the error.</returns>
    internal static (int Line, int Column, string Problem)? CauseOf(string yaml, YamlException error, long lineRead)
    {
        var isAboutIndentation = error.Message.Contains("indentation", StringComparison.Ordinal);
        var isAboutTabs = error.Message.Contains(" tab ", StringComparison.Ordinal);
        var line = 0;
        foreach (var (start, end) in Indentations(yaml))
        {
            line++;
            var tab = yaml.AsSpan(start..end).IndexOf('\t');
            if (tab >= 0 && isAboutIndentation && (line == error.End.Line || (isAboutTabs && line > lineRead)))
            {
                return (line, tab + 1, "a tab cannot indent a line; write spaces instead");
            }

            if (line < lineRead || line > error.End.Line)
                continue;
            var colon = yaml.AsSpan(start).IndexOfAny('\n', ':');
            if (colon >= 0 && yaml.AsSpan(start + colon) is [':', NoBreakSpace, ..])
            {
                return (line, colon + 2, "a no-break space (U+00A0) follows the colon; write a plain one instead");
            }
        }

        return null;
    }

    /// <summary>Returns the range of each line's leading whitespace.</summary>
    private static IEnumerable<(int Start, int End)> Indentations(string yaml)
    {
        for (var start = 0; start < yaml.Length; )
        {
            var end = start;
            while (end < yaml.Length && yaml[end] is ' ' or '\t')
                end++;
            yield return (start, end);
            var newLine = yaml.IndexOf('\n', end);
            start = newLine < 0 ? yaml.Length : newLine + 1;
        }
    }
}
