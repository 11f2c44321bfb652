using System.Globalization;
using System.Text.RegularExpressions;

namespace RaftLog.BugBank;

/// <summary>
/// Parses the files in <c>Bugs</c>. Each bug has a heading, a description, the test or seed that finds it, and a diff.
/// </summary>
public static partial class Bank
{
    private const string Folder = "tests/simulation/RaftLog.BugBank/Bugs/";

    /// <summary>All bugs embedded in this assembly.</summary>
    public static IReadOnlyList<PlantedBug> Bugs { get; } =
    [
        .. typeof(Bank)
            .Assembly.GetManifestResourceNames()
            .Order(StringComparer.Ordinal)
            .SelectMany(name => Read(Folder + name, Lines(name))),
    ];

    /// <summary>Parses the bugs in one file.</summary>
    /// <exception cref="FormatException">
    /// A bug is incomplete. The message names the missing part and its location.
    /// </exception>
    public static IEnumerable<PlantedBug> Read(string file, IReadOnlyList<string> lines)
    {
        var headings = Enumerable
            .Range(0, lines.Count)
            .Where(i => lines[i].StartsWith("## ", StringComparison.Ordinal))
            .Append(lines.Count)
            .ToList();
        return headings.Zip(headings.Skip(1), (from, to) => ReadBug(file, lines, from, to));
    }

    private static PlantedBug ReadBug(string file, IReadOnlyList<string> lines, int from, int to)
    {
        var name = lines[from][3..].Trim();
        var text = Enumerable.Range(from + 1, to - from - 1).Select(i => lines[i]).ToList();
        var foundBy = text.Find(line => line.StartsWith("- Found by: ", StringComparison.Ordinal))
            ?? throw Wrong("has no line '- Found by: '");
        var changes = ReadChanges(file, lines, from, to).ToList();
        if (changes.Count == 0)
            throw Wrong("has no ```diff");
        if (
            !changes.Exists(change =>
                change.Replacement.Any(line => line.Text.Contains($"Bugs.{name}", StringComparison.Ordinal))
            )
        )
            throw Wrong($"does not ask Bugs.{name} in any line with a '+', so it would always be there");
        return new PlantedBug(
            name,
            text.First(line => line.Length > 0),
            TestName().Match(foundBy) is { Success: true } test ? test.Groups[1].Value : null,
            changes
        )
        {
            Seed = SeedNumber().Match(foundBy) is { Success: true } seed
                ? ulong.Parse(seed.Groups[1].Value, CultureInfo.InvariantCulture)
                : 0,
            Model = Array.Find<string>(["brokers", "unclean-elections", "restores", "promotions", "backups"], name =>
                foundBy.Contains($" in `{name}`", StringComparison.Ordinal)
            ),
            ChaosSuite = SuiteCommand().Match(foundBy) is { Success: true } suite ? suite.Groups[1].Value : null,
        };

        FormatException Wrong(string what) => new($"{file}({from + 1}): {name} {what}.");
    }

    private static IEnumerable<Change> ReadChanges(string file, IReadOnlyList<string> lines, int from, int to)
    {
        for (var start = from; start < to; start++)
        {
            if (lines[start] != "```diff")
                continue;
            var end = start + 1;
            while (end < to && lines[end] != "```")
                end++;
            var body = Enumerable.Range(start + 1, end - start - 1).Where(i => lines[i].Length > 0).ToList();
            yield return new Change(
                file,
                start + 2,
                string.Join('\n', body.Where(i => lines[i][0] != '+').Select(i => lines[i][1..])),
                [.. body.Where(i => lines[i][0] != '-').Select(i => (i + 1, lines[i][1..]))]
            );
            start = end;
        }
    }

    private static string[] Lines(string resource)
    {
        using var reader = new StreamReader(typeof(Bank).Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd().Split('\n');
    }

    [GeneratedRegex("^- Found by: (?:test `(.+)`|chaos suite .*|nothing yet.*)$")]
    private static partial Regex TestName();

    [GeneratedRegex("^- Found by: chaos suite `(.+)`$")]
    private static partial Regex SuiteCommand();

    [GeneratedRegex(", seed ([0-9]+),")]
    private static partial Regex SeedNumber();
}
