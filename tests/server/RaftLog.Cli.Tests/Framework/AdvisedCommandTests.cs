using RaftLog.Cli.Tests.Operating;

namespace RaftLog.Cli.Tests.Framework;

/// <summary>Suggested commands target the same cluster as the original command.</summary>
public class AdvisedCommandTests(LiveCluster live)
{
    [Fact]
    public async Task A_pasted_command_reaches_the_cluster_that_was_explained()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);
        var flags = $"-b {live.LoginServers} --admin-url {live.AdminUrl} --sasl-user {LiveCluster.User}";
        var elsewhere = live.WithoutBroker();
        elsewhere.Variables["RAFTLOG_SASL_PASSWORD"] = LiveCluster.Password;

        var explained = await ExplainAsync(elsewhere, flags);
        var byEndpoint = await ExplainAsync(scene.Shell, $"--admin-url {live.AdminUrl}");

        Assert.Contains($": raftlog {flags} txn abort {scene.Payments}\n", explained.Out, StringComparison.Ordinal);
        Assert.DoesNotContain(LiveCluster.Password, explained.Out, StringComparison.Ordinal);
        var pasted = Assert.Single(explained.Rows, static row =>
            row.StartsWith("$ raftlog ", StringComparison.Ordinal)
            && row.Contains(" txn describe ", StringComparison.Ordinal)
        );
        Assert.Contains("STATE Ongoing", (await elsewhere.DoAsync(pasted["$ raftlog ".Length..])).Rows);
        Assert.DoesNotContain("These commands go to", explained.Error, StringComparison.Ordinal);
        Assert.Contains($"These commands go to {live.LoginServers}.", byEndpoint.Error, StringComparison.Ordinal);

        Task<Outcome> ExplainAsync(Shell shell, string words) =>
            shell.UntilAsync($"{words} explain partition {scene.Orders}-0 --for 100ms", static outcome =>
                outcome.Out.Contains(" txn abort ", StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task A_suggested_command_names_the_cluster_in_text_and_script_output()
    {
        var (missing, flags) = (
            CliScenario.Unique("missing"),
            $"-b {live.LoginServers} --sasl-user {LiveCluster.User}"
        );
        var elsewhere = live.WithoutBroker();
        elsewhere.Variables["RAFTLOG_SASL_PASSWORD"] = LiveCluster.Password;

        var one = await elsewhere.RunAsync($"{flags} topic describe {missing} -o json");
        var many = await elsewhere.RunAsync($"{flags} topic delete {missing} {missing}-too --yes");

        var advice = $"List the topics: raftlog {flags} topic list";
        Assert.Contains($"  try: {advice}\n", one.Error, StringComparison.Ordinal);
        Assert.Contains($"\"{advice}\"", one.Out, StringComparison.Ordinal);
        Assert.Contains($"  try: {advice}\n", many.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_advice_for_a_missing_copy_target_names_the_target_cluster()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync($"profile add second -b {live.LoginServers} --sasl-user {LiveCluster.User}");

        var outcome = await scene.RunAsync($"-b {live.LoginServers} topic copy orders payments --to-profile second");

        outcome.Fails(ExitCode.NotFound, ": raftlog --profile second topic list\n");
    }

    [Theory]
    [InlineData("To start one on this machine: raftlog dev")]
    [InlineData("See all keys with their defaults: raftlog broker config show --all")]
    [InlineData("Choose another profile, or create it: raftlog profile add staging -b HOST:PORT")]
    [InlineData("raftlog cluster node drain --help")]
    [InlineData("Start another broker.")]
    public async Task Advice_that_needs_no_cluster_stays_as_it_is(string advice)
    {
        await using var run = RunWith("-b", "node1:9092");

        Assert.Equal(advice, run.WithConnectionFlags(advice));
    }

    [Theory]
    [InlineData("raftlog")]
    [InlineData("raftlog --profile staging", "-o", "wide", "--profile", "staging")]
    [InlineData("raftlog -b '[::1]:9092' --tls=false", "--tls=false", "--bootstrap-servers", "[::1]:9092")]
    [InlineData(@"raftlog --tls --tls-ca 'bob'\''s $ca.crt'", "--tls", "--tls-ca", "bob's $ca.crt")]
    public async Task Only_the_connection_flags_are_repeated_and_they_are_shell_quoted(
        string start,
        params string[] flags
    )
    {
        await using var run = RunWith(flags);
        const string Rest = " group describe 'my raftlog app'";

        Assert.Equal(
            ($"Run: {start}{Rest}", start + Rest),
            (run.WithConnectionFlags($"Run: raftlog{Rest}"), run.WithConnectionFlags($"raftlog{Rest}"))
        );
    }

    private Invocation RunWith(params string[] flags)
    {
        var tree = new CommandTree();
        return new Invocation(
            tree,
            tree.ParseArguments(["explain", "slow", .. flags]),
            live.WithoutBroker().CliEnvironmentOf(Stream.Null, new(), new()),
            CancellationToken.None
        );
    }
}
