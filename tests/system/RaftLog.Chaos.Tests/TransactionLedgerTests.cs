using RaftLog.Chaos.Power;

namespace RaftLog.Chaos.Tests;

/// <summary>Transaction 0 is committed, 1 is aborted, 2 has an unknown outcome, and 3 is committed.</summary>
public class TransactionLedgerTests
{
    [Theory]
    [InlineData("0=0 latest=0 3=3 latest=3", "0=0 3=3 latest=3")]
    [InlineData("0=0 2=2 3=3 latest=3", "0=0 2=2 latest=2 3=3 latest=3")]
    public void An_unknown_outcome_and_compaction_are_accepted(string first, string second) =>
        Assert.Empty(Check(first, second));

    [Theory]
    [InlineData("3=3 latest=3", "lost: [0]")]
    [InlineData("0=0 1=1 3=3 latest=3", "not committed: [1]")]
    [InlineData("0=0 2=2 3=3 latest=3", "second has 2 of 3 transactions; lost: [2]")]
    [InlineData("0=0 0=0 3=3 latest=3", "3 of 2 transactions")]
    [InlineData("3=3 0=0 latest=3", "2 of 2 transactions")]
    [InlineData("0=7 3=3 latest=3", "changed record")]
    [InlineData("0=0 latest=0 3=3", "the last is 0, expected 3")]
    [InlineData("0=0 latest=1 3=3 latest=3", "wrong values")]
    public void Each_anomaly_is_reported(string first, string finding) =>
        Assert.Contains(finding, Assert.Single(Check(first, "0=0 3=3 latest=3")), StringComparison.Ordinal);

    private static List<string> Check(string first, string second)
    {
        var ledger = new TransactionLedger();
        for (var number = 0; number < 4; number++)
        {
            ledger.Begin();
            if (number != 1)
                ledger.Committing();
            if (number is 0 or 3)
                ledger.Committed();
        }

        var partitions = new Dictionary<string, List<(string Key, string Value)>>
        {
            ["first"] = Parse(first),
            ["second"] = Parse(second),
        };
        return [.. ledger.Check(partitions)];
    }

    private static List<(string Key, string Value)> Parse(string records) =>
        [.. records.Split(' ').Select(static record => record.Split('=')).Select(static pair => (pair[0], pair[1]))];
}
