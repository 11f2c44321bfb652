using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace RaftLog.Cli.Tests;

/// <summary>A command's exit code and output.</summary>
internal sealed partial record Outcome(string Line, ExitCode ExitCode, byte[] Bytes, string Error)
{
    internal string Out => Encoding.UTF8.GetString(Bytes);

    internal string[] Lines => Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The lines of stdout, with one space between columns.</summary>
    internal string[] Rows => [.. Lines.Select(static line => Gaps().Replace(line.Trim(), " "))];

    internal JsonElement Json => JsonElement.Parse(Bytes);

    internal JsonElement Item => Json.GetProperty("item");

    internal JsonElement[] Items => [.. Json.GetProperty("items").EnumerateArray()];

    /// <summary>Asserts the exit code.</summary>
    internal Outcome Expect(ExitCode exitCode)
    {
        Assert.True(ExitCode == exitCode, $"Expected {exitCode}: {this}");
        return this;
    }

    /// <summary>
    /// Asserts the exit code, and that stderr ends with a three-line error and contains the given texts.
    /// </summary>
    internal Outcome Fails(ExitCode exitCode, params string[] texts)
    {
        Expect(exitCode);
        Assert.Matches(@"error:\S* \S.*\n  why: \S.*\n  try: \S.*\n\z", Error);
        Assert.All(texts, text =>
            Assert.True(Error.Contains(text, StringComparison.Ordinal), $"Expected '{text}': {this}")
        );
        return this;
    }

    public override string ToString() => $"raftlog {Line}\nexit code: {ExitCode}\nstdout:\n{Out}\nstderr:\n{Error}";

    [GeneratedRegex(" +")]
    private static partial Regex Gaps();
}
