using RaftLog.Chaos.CommandLine;
using RaftLog.TestKit.Processes;

namespace RaftLog.Chaos.Tests;

public class CommandLineTests
{
    [Fact]
    public void Options_that_are_not_given_have_the_defaults_of_the_suite()
    {
        var parsed = ChaosCommand.Parse(["group-failover", "--broker", Programs.Self, "--kills", "3"]);
        var run = new SuiteRun(parsed);

        Assert.Empty(parsed.Errors);
        Assert.Equal([Programs.Self], run.Broker);
        Assert.Equal((1000, 3, 1), (run.Get(Flags.GroupCount), run.Get(Flags.Kills), run.Get(Flags.Slack)));
    }

    [Theory]
    [InlineData("kill 15", "'15'")]
    [InlineData("kill --groups 3", "'--groups'")]
    [InlineData("kill --kills many", "'many'")]
    [InlineData("kill --kills", "'--kills'")]
    [InlineData("kill --kills 0", "'--kills' must be at least 1")]
    [InlineData("failover --replicas 1", "'--replicas' must be 2 or 3")]
    [InlineData("groups --plan brief", "'brief'")]
    [InlineData("rotation", "'--cli' is required")]
    [InlineData("rotation --cli no-such-file", "'--cli' must be an existing executable")]
    public void A_wrong_or_missing_argument_is_named(string line, string expected)
    {
        var words = line.Split(' ');

        var parsed = ChaosCommand.Parse([words[0], "--broker", Programs.Self, .. words[1..]]);

        Assert.Contains(parsed.Errors, error => error.Message.Contains(expected, StringComparison.Ordinal));
    }
}
