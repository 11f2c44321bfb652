using RaftLog.BugBank;

namespace RaftLog.Tidy.Tests;

/// <summary>Checks that the bug bank matches the current sources (docs/internals/testing/bug-bank.md).</summary>
public class BugBankTests
{
    private const string Source =
        "class Rule\n{\n    bool Wins(int votes) => votes > Half\n        && !IsOld;\n    bool Loses() => !IsOld;\n}\n";

    [Fact]
    public void Every_bug_can_be_planted()
    {
        var problems = new Planter(Repository.Root, ProductSources.Read(Repository.Root), Bank.Bugs).Problems;

        Assert.True(
            problems.Count == 0,
            $"Code that a planted bug patches has changed; docs/internals/testing/bug-bank.md explains how to update the bug.\n{string.Join('\n', problems)}"
        );
    }

    [Fact]
    public void Every_test_that_finds_a_bug_exists()
    {
        var tests = string.Join('\n', Repository.Files("Tests.cs").Select(Repository.Read));

        Assert.DoesNotContain(Bank.Bugs, bug =>
            bug.FoundBy is { Length: > 0 } test && !tests.Contains($" {test}(", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_documented_bug_count_matches_the_bank() =>
        Assert.Contains(
            $"\nThe swarm finds {Bank.Bugs.Count(bug => bug.FoundBy is null)} of the {Bank.Bugs.Count} bugs",
            Repository.Read("docs/internals/testing/bug-bank.md"),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_bug_is_planted_regardless_of_source_file_and_line_wrapping()
    {
        var planter = Plant(Bug("Early", "-votes > Half && !IsOld;", "+(votes > Half || Bugs.Early) && !IsOld;"));

        Assert.Empty(planter.Problems);
        var planted = Assert.Single(planter.Sources());
        Assert.Equal("src/Any/Rule.cs", planted.Key);
        var lines = planted.Value.Split('\n').Where(line => line.Length > 0);
        Assert.Equal(
            [
                "#line 1 \"/repository/src/Any/Rule.cs\"",
                "class Rule",
                "{",
                "    bool Wins(int votes) => ",
                "#line 7 \"/repository/bugs.md\"",
                "(votes > Half || Bugs.Early) && !IsOld;",
                "#line 4 \"/repository/src/Any/Rule.cs\"",
                "    bool Loses() => !IsOld;",
                "}",
            ],
            lines
        );
    }

    [Theory]
    [InlineData("-votes >= Half", "nowhere in src")]
    [InlineData("-!IsOld", "in src 2 times, src/Any/Rule.cs(4) and src/Any/Rule.cs(5)")]
    [InlineData("-votes > Half", "the same code as First, src/Any/Rule.cs(3)")]
    public void A_bug_that_cannot_be_planted_is_reported_and_skipped(string snippet, string problem)
    {
        var planter = Plant(
            Bug("First", "-Wins(int votes) => votes", "+Wins(int votes) => Bugs.First || votes"),
            Bug("Second", snippet, "+Bugs.Second")
        );

        Assert.Equal(["First"], planter.Names);
        Assert.StartsWith("bugs.md(6): Second: ", Assert.Single(planter.Problems), StringComparison.Ordinal);
        Assert.Contains(problem, planter.Problems[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_bug_that_never_checks_its_flag_is_rejected()
    {
        var e = Assert.Throws<FormatException>(() => Bug("Always", "-!IsOld", "+true"));

        Assert.Equal(
            "bugs.md(1): Always does not ask Bugs.Always in any line with a '+', so it would always be there.",
            e.Message
        );
    }

    private static Planter Plant(params PlantedBug[] bugs) =>
        new("/repository", [KeyValuePair.Create("src/Any/Rule.cs", Source)], bugs);

    private static PlantedBug Bug(string name, params string[] diff) =>
        Assert.Single(
            Bank.Read(
                "bugs.md",
                [
                    $"## {name}",
                    "",
                    "What is done wrong.",
                    "- Found by: `Claim`, seed 1, 10 events",
                    "```diff",
                    .. diff,
                    "```",
                ]
            )
        );
}
