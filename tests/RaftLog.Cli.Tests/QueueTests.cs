using RaftLog.Cli.Tests.Explaining;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog queue</c>, and the group verbs on a share group.</summary>
public class QueueTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dead_letters_are_sent_back_once(bool copiesRecords)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await scene.DoAsync($"group config set mailers errors.deadletterqueue.copy.record.enable={copiesRecords}");
        await WorkAsync(scene, until: static row => row.Contains("LAG 0"));

        await scene.DoAsync("queue redrive mailers --yes");

        Assert.Contains(
            "0 dead letters",
            (await scene.DoAsync("queue redrive mailers --yes")).ToString(),
            StringComparison.Ordinal
        );
        await using var consumer = ConsumerOf(scene);
        var record = (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Record;
        Assert.Equal((1, "k4", "order 4", 0), (record.Partition, record.Key, record.Value, record.Headers.Count));
    }

    [Fact]
    public async Task Group_verbs_reset_and_delete_a_queue_and_creating_it_again_keeps_its_progress()
    {
        var scene = await CliScenario.SetAsync(live);
        await PrepareAsync(scene);

        await scene.DoAsync("group seek mailers --by 1 --yes");
        await scene.DoAsync("queue create mailers orders --attempts 3");

        Assert.Contains("LAG 3", (await scene.DoAsync("queue describe mailers")).Rows);
        (await scene.RunAsync("queue create billing orders")).Fails(ExitCode.Conflict, "consumer group");
        (await scene.RunAsync("queue create mailers orders --attempts 99")).Fails(ExitCode.Failed, "group config get");
        await scene.DoAsync("group delete mailers --yes");
        (await scene.RunAsync("queue describe mailers")).Fails(ExitCode.NotFound);
    }

    [Theory]
    [InlineData("topic delete dlq.mailers --yes")]
    [InlineData("topic config set dlq.mailers cleanup.policy=compact --yes")]
    public async Task Explain_names_missing_workers_and_blocked_dead_letters(string cause)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await ExplainOutput.ByAsync(scene.Shell, scene.Own("group mailers"), "noMembers");

        await scene.DoAsync(cause);
        await WorkAsync(scene, until: static rows =>
            rows.Contains("LAG 1") && rows.Any(static row => row.EndsWith("LETTERS 1", StringComparison.Ordinal))
        );

        await ExplainOutput.ByAsync(scene.Shell, scene.Own("group mailers"), "deadLettersBlocked");
    }

    [Fact]
    public async Task A_queue_that_has_lost_its_position_starts_at_the_first_record()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);

        await live.Client.Admin.DeleteShareOffsetsAsync(scene.Own("mailers"), scene.Orders, Ct);
        await WorkAsync(scene, until: static rows => rows.Contains("LAG 0"));

        Assert.Contains("order 4", (await scene.DoAsync("consume dlq.mailers --until end")).Rows);
    }

    [Fact]
    public async Task A_backoff_that_adds_up_to_more_than_the_retention_is_refused()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);

        await scene.DoAsync("queue create mailers orders --attempts 4 --backoff 1s,3d");

        (await scene.RunAsync("queue create mailers orders --attempts 5")).Fails(
            ExitCode.Conflict,
            "777601000 ms",
            "retention.ms"
        );
    }

    [Fact]
    public async Task A_letter_that_its_topic_refuses_is_reported_once_and_does_not_block_the_others()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await PrepareAsync(scene);
        await using var producer = live.Client.CreateProducer<string, string>();
        await producer.SendAsync(
            scene.Orders,
            "k4",
            "bad",
            new() { Partition = 1, Headers = [RecordHeaders.Text("raftlog-deliver-at", "soon")] },
            Ct
        );
        await WorkAsync(scene, until: static rows => rows.Contains("LAG 0"));
        await scene.DoAsync("queue create mailers orders --scheduling");

        (await scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "1 of 2", "malformed");

        await scene.DoAsync("queue redrive mailers --yes");
        Assert.Contains("LAG 1", (await scene.DoAsync("queue describe mailers")).Rows);
    }

    internal static async Task<IAsyncDisposable?> PrepareAsync(CliScenario scene)
    {
        await scene.DoAsync("queue create mailers orders");
        return null;
    }

    private ShareConsumer<string, string> ConsumerOf(CliScenario scene) =>
        live.Client.CreateShareConsumer<string, string>(
            new() { GroupId = scene.Own("mailers"), Topics = [scene.Orders] }
        );

    /// <summary>Rejects one record and accepts the others.</summary>
    private async Task WorkAsync(CliScenario scene, Func<string[], bool> until)
    {
        var consumer = ConsumerOf(scene);
        var running = consumer.RunAsync(
            static (job, _) => job.Record.Key == "k4" ? new(job.RejectAsync()) : default,
            Ct
        );
        await using (consumer)
            await scene.Shell.UntilAsync(scene.Own("queue describe mailers"), outcome => until(outcome.Rows));
        await running;
    }
}
