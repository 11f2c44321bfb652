using System.Text.RegularExpressions;

namespace RaftLog.Raft.Tests;

/// <summary>
/// Checks that the tests named in tables such as raft-traps.md exist, so that the tables do not go stale.
/// </summary>
public sealed partial class TrapTableTests
{
    [Fact]
    public void Every_trap_has_a_row_and_every_test_named_there_exists()
    {
        var root = Repository.Root;
        var rows = File.ReadAllLines(Path.Combine(root, "docs", "internals", "testing", "raft-traps.md"))
            .Where(line => Row().IsMatch(line))
            .ToList();
        var sources = string.Join(
            '\n',
            Directory
                .EnumerateFiles(Path.Combine(root, "tests"), "*Tests.cs", SearchOption.AllDirectories)
                .Select(File.ReadAllText)
        );

        Assert.Equal(
            Enumerable.Range(1, 36),
            rows.Select(row =>
                int.Parse(Row().Match(row).Groups[1].Value, System.Globalization.CultureInfo.InvariantCulture)
            )
        );
        foreach (var row in rows)
        {
            var names = TestName().Matches(row).Select(match => match.Groups[1].Value).ToList();
            Assert.True(names.Count > 0, $"names no test: {row}");
            Assert.All(names, name => Assert.Contains($" {name}(", sources, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Every_test_that_the_table_of_pitfalls_names_exists()
    {
        var root = Repository.Root;
        var names = TestName()
            .Matches(File.ReadAllText(Path.Combine(root, "docs", "internals", "kafka-pitfalls.md")))
            .Select(match => match.Groups[1].Value)
            .ToList();
        var sources = string.Join(
            '\n',
            Directory
                .EnumerateFiles(Path.Combine(root, "tests"), "*Tests.cs", SearchOption.AllDirectories)
                .Select(File.ReadAllText)
        );

        Assert.True(names.Count > 20, $"only {names.Count} tests are named");
        Assert.All(names, name => Assert.Contains($" {name}(", sources, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"^\| (\d+) \|")]
    private static partial Regex Row();

    [GeneratedRegex(@"`([A-Z]\w*_\w+)`")]
    private static partial Regex TestName();
}
