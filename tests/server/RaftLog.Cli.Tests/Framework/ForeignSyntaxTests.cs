namespace RaftLog.Cli.Tests.Framework;

/// <summary>The syntax of rpk, kcat and Kafka's tools, including <c>-X</c>.</summary>
public class ForeignSyntaxTests(LiveCluster live)
{
    [Theory]
    [InlineData("topic alter-config a --set b=c", "Unknown command 'alter-config'. Use raftlog topic config set")]
    [InlineData("topic --list", "Use raftlog topic list.")]
    [InlineData("topic consume a --offset 5", "--from @42")]
    [InlineData("consume a -o beginning", "--from @42")]
    [InlineData("consume a -e", "Use --until end.")]
    [InlineData("consume --topic a", "as an argument: raftlog consume TOPIC...")]
    [InlineData("consume ^a", "add --regex")]
    [InlineData("consume -r *a", "must be a regular expression")]
    [InlineData("-C -t a", "Use raftlog consume TOPIC.")]
    [InlineData("queue delete a", "raftlog group delete")]
    [InlineData("group copy a b", "--to-group SOURCE")]
    [InlineData("broker config set a=b", "raftlog cluster config set --broker N")]
    [InlineData("topic list -b SSL://localhost:1", "use --tls")]
    [InlineData("topic list -X client.di=a", "Did you mean client.id?")]
    [InlineData("topic list -X linger.ms=soon", "must be milliseconds")]
    [InlineData("topic list -X batch.size=1GiB", "to 64 MiB")]
    [InlineData("topic list -X sasl.password=hunter2", "--sasl-password-file")]
    [InlineData("topic list -X hunter2", "The names are client.id,")]
    public async Task An_unsupported_form_points_to_the_supported_one(string line, string hint) =>
        Assert.DoesNotContain(
            "hunter2",
            (await live.WithoutBroker().RunAsync(line)).Fails(ExitCode.UsageError, hint).Error,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Common_forms_work()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync(
            $"topic create orders --replication-factor 1 --bootstrap-server PLAINTEXT://{live.LoginServers}"
        );

        var produced = await scene.DoAsync(
            $"topic produce orders --brokers {live.LoginServers} -X acks=1 -X linger.ms=0 -X compression.codec=gzip",
            "a\nb\n"
        );

        Assert.Contains("raised to acks=all", produced.Error, StringComparison.Ordinal);
        Assert.Equal("a\n", (await scene.DoAsync("topic consume orders --from-beginning --max-messages 1")).Out);
        Assert.Equal(
            "a1b1",
            (
                await scene.DoAsync("consume orders --from earliest --until latest --isolation read_committed -f %s%S")
            ).Out
        );
        Assert.Equal(
            (await scene.DoAsync("cluster status --help")).Out,
            (await scene.DoAsync("help cluster info")).Out
        );
    }

    [Fact]
    public async Task Client_settings_reach_the_broker()
    {
        var scene = await CliScenario.SetAsync(live);
        var consume = scene.Shell.Start(
            scene.Own("consume orders -g billing -X client.id=cron -X group.instance.id=host-1")
        );
        await consume.WaitForTextAsync("order 3");

        var member = Assert.Single(
            (await live.Client.Admin.DescribeGroupAsync(scene.Billing, TestContext.Current.CancellationToken)).Members
        );

        await consume.InterruptAsync();
        Assert.Equal(("cron", "host-1"), (member.ClientId, member.InstanceId));
    }
}
