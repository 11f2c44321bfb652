using RaftLog.Cli.Explaining;
using RaftLog.Cli.Tests.Operating;
using RaftLog.Server.AdminApi.Shapes;

namespace RaftLog.Cli.Tests;

/// <summary>The commands that <c>raftlog explain</c> prints go to the cluster that it was asked about.</summary>
public class AdvisedCommandTests(LiveCluster live)
{
    [Fact]
    public async Task A_pasted_command_reaches_the_cluster_that_was_explained()
    {
        var scene = await Scene.SetAsync(live, hasGroup: false);
        await using var producer = await OperatorScene.OpenTransactionAsync(scene);
        var flags = $"-b {live.LoginServers} --admin-url {live.AdminUrl} --sasl-user {LiveCluster.User}";
        var elsewhere = live.WithoutBroker();
        elsewhere.Variables["RAFTLOG_SASL_PASSWORD"] = LiveCluster.Password;

        var explained = await ExplainAsync(elsewhere, flags);
        var byEndpoint = await ExplainAsync(scene.Shell, $"--admin-url {live.AdminUrl}");

        Assert.Contains($": raftlog {flags} txn abort {scene.Payments}\n", explained.Out, StringComparison.Ordinal);
        Assert.DoesNotContain(LiveCluster.Password, explained.Out, StringComparison.Ordinal);
        var pasted = Assert.Single(explained.Rows, static row => row.StartsWith("$ raftlog ", StringComparison.Ordinal) && row.Contains(" txn describe ", StringComparison.Ordinal));
        Assert.Contains("STATE Ongoing", (await elsewhere.DoAsync(pasted["$ raftlog ".Length..])).Rows);
        Assert.DoesNotContain("These commands go to", explained.Error, StringComparison.Ordinal);
        Assert.Contains($"These commands go to {live.LoginServers}.", byEndpoint.Error, StringComparison.Ordinal);

        Task<Outcome> ExplainAsync(Shell shell, string words) =>
            shell.UntilAsync($"{words} explain partition {scene.Orders}/0 --for 100ms", static outcome => outcome.Out.Contains(" txn abort ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("raftlog")]
    [InlineData("raftlog --profile staging", "-o", "wide", "--profile", "staging")]
    [InlineData("raftlog -b '[::1]:9092' --tls=false", "--tls=false", "--bootstrap-servers", "[::1]:9092")]
    [InlineData(@"raftlog --tls --tls-ca 'bob'\''s $ca.crt'", "--tls", "--tls-ca", "bob's $ca.crt")]
    public async Task Only_the_flags_of_the_connection_are_repeated_and_a_shell_reads_them_back(string start, params string[] flags)
    {
        var tree = new CommandTree();
        await using var run = new Invocation(tree, tree.Read(["explain", "slow", .. flags]), live.WithoutBroker().SurroundingsOf(Stream.Null, new(), new()), CancellationToken.None);
        const string Rest = " group describe 'my raftlog app'";

        var cause = new AdvisedCommands(run).LeadHere(new Cause(Severity.Info, "code", "Problem.", [], $"Run: raftlog{Rest}", $"raftlog{Rest}"));

        Assert.Equal(($"Run: {start}{Rest}", start + Rest), (cause.Advice, cause.Command));
    }
}
