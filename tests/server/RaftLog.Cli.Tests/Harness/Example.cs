using System.Text;
using System.Text.RegularExpressions;

namespace RaftLog.Cli.Tests;

/// <summary>
/// A help example, parsed as a shell would: an optional <c>echo TEXT |</c>, the command, and an optional output pipe or
/// redirection.
/// </summary>
/// <param name="Words">The arguments after <c>raftlog</c>.</param>
/// <param name="Input">The echoed text; null if there is none.</param>
internal sealed partial record Example(string[] Words, string? Input)
{
    internal static Example Of(string line)
    {
        string[] words = [.. Word().Matches(line).Select(static word => word.Groups["text"].Value)];
        var start = Array.IndexOf(words, "raftlog");
        Assert.True(
            start == 0 || (words[0] == "echo" && words[start - 1] == "|"),
            $"The tests cannot run this example: {line}"
        );
        return new Example(
            [.. words[(start + 1)..].TakeWhile(static word => word is not ("|" or ">" or ">>"))],
            start == 0 ? null : string.Join(' ', words[1..(start - 1)]) + "\n"
        );
    }

    /// <summary>
    /// Without an echo for input, simulates a user at a terminal who confirms every prompt. Output goes to a pipe.
    /// </summary>
    internal RunningCommand Start(Shell shell, params string[] more)
    {
        (shell.IsTerminal, shell.IsPiped) = (Input is null, true);
        return shell.Start([.. Words, .. more], new MemoryStream(Encoding.UTF8.GetBytes(Input ?? "yes\nyes\nyes\n")));
    }

    [GeneratedRegex("""'(?<text>[^']*)'|"(?<text>[^"]*)"|(?<text>\S+)""")]
    private static partial Regex Word();
}
