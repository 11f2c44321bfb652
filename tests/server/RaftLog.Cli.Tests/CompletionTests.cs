namespace RaftLog.Cli.Tests;

/// <summary>The candidates returned to the scripts of <c>raftlog completion</c>.</summary>
public class CompletionTests(LiveCluster live)
{
    [Theory]
    [InlineData(":top", "topic top")]
    [InlineData("topic config :", "get set unset")]
    [InlineData("topic create a :--re", "--replicas")]
    [InlineData("consume :--pro", "--profile")]
    [InlineData("topic list -o :j", "json jsonl")]
    [InlineData("produce a --file :", "")]
    [InlineData("topic describe :", "")]
    [InlineData("topic describe -b :", "")]
    [InlineData("no such words :x", "")]
    [InlineData("", "")]
    public async Task Words_come_from_the_command_tree_and_a_failure_is_silent(string words, string expected)
    {
        var outcome = await live.WithoutBroker().DoAsync($"__suggest {words}");

        Assert.Equal((expected, ""), (string.Join(' ', outcome.Lines), outcome.Error));
    }

    [Fact]
    public async Task Names_come_from_the_cluster_unless_they_contain_shell_metacharacters()
    {
        var scene = await CliScenario.SetAsync(live);
        await scene.DoAsync("""group seek "billing; $(date)" -t orders --to end --yes""");
        await Samples.StagingAsync(scene);

        Assert.Equal([scene.Orders], await SuggestAsync("topic describe :orders"));
        Assert.Equal([scene.Orders], await SuggestAsync("consume other :orders"));
        Assert.Equal([scene.Billing], await SuggestAsync("consume other -g :billing"));
        Assert.Empty(await SuggestAsync("topic describe other :orders"));
        Assert.Equal(["staging"], await SuggestAsync("topic list --profile :"));

        async Task<string[]> SuggestAsync(string words) =>
            (await scene.DoAsync($"__suggest --timeout 60s {words}")).Lines;
    }
}
