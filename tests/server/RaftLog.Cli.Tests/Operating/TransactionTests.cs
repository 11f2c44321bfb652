using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

public class TransactionTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_open_transaction_is_found_by_its_topic_and_aborted_by_its_id()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);

        var open = Assert.Single((await scene.DoAsync("txn list --topic orders -o json")).Items);
        Assert.Equal(
            (scene.Payments, "Ongoing", 2),
            (
                open.GetProperty("transactionalId").GetString(),
                open.GetProperty("state").GetString(),
                open.GetProperty("startOffset").GetInt32()
            )
        );
        Assert.Empty((await scene.DoAsync("txn abort --hanging-in orders --silent-for 1ms --yes -o json")).Items);
        Assert.Contains(scene.Own("orders 0"), (await scene.DoAsync("txn describe payments")).Rows);

        await scene.DoAsync("txn abort payments --yes");

        await NothingIsOpenAsync(scene);
        (await scene.RunAsync("txn abort payments --yes")).Fails(ExitCode.Conflict, "is not open");
        (await scene.RunAsync("txn abort billing --yes")).Fails(ExitCode.NotFound);
        (await scene.RunAsync("txn abort --yes")).Fails(ExitCode.UsageError, "either");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_copy_is_refused_while_an_open_transaction_hides_a_part_of_its_range()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.CreateAsync(scene.Payments, partitions: 3);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);
        await scene.DoAsync("produce orders -p 0", "behind it");

        var refusals = await Task.WhenAll(
            scene.RunAsync("topic copy orders payments"),
            scene.RunAsync("topic copy orders payments --dry-run")
        );

        Assert.All(refusals, rejection =>
            rejection.Fails(
                ExitCode.Conflict,
                "Nothing was copied.",
                scene.Own("consumers of orders-0 at offset 2."),
                scene.Own("raftlog txn list --topic orders")
            )
        );
        Assert.Empty((await scene.DoAsync("consume payments --until end")).Out);
        Assert.StartsWith(
            "Wrote 6 records",
            (await scene.DoAsync("topic copy orders payments --until @2")).Out,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "Wrote 0 records",
            (await scene.DoAsync("topic copy orders payments --from end")).Out,
            StringComparison.Ordinal
        );
        await scene.DoAsync("txn abort payments --yes");
        var whole = await scene.Shell.UntilAsync(scene.Own("topic copy orders payments"), static outcome =>
            outcome.ExitCode != ExitCode.Conflict
        );
        Assert.StartsWith("Wrote 1 record ", whole.Expect(ExitCode.Success).Out, StringComparison.Ordinal);
        Assert.Equal(7, (await scene.DoAsync("consume payments --until end")).Lines.Length);
    }

    [Fact]
    public async Task Consume_says_when_it_has_ended_at_an_open_transaction()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);

        var committed = await scene.DoAsync("consume orders --until end");

        Assert.Equal(6, committed.Lines.Length);
        Assert.Contains(
            scene.Own(
                "An open transaction blocks read_committed consumers of orders-0 at offset 2. See: raftlog txn list --topic orders"
            ),
            committed.Error,
            StringComparison.Ordinal
        );
        foreach (var words in new[] { "-p 1", "-n 1", "--isolation read-uncommitted" })
            Assert.Empty((await scene.DoAsync($"consume orders --until end {words}")).Error);
    }

    /// <summary>
    /// To a user who cannot describe its transactional id, a transaction looks unknown to its coordinator.
    /// </summary>
    [Fact]
    public async Task A_transaction_unknown_to_coordinators_counts_as_hanging_only_after_inactivity()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);
        var alice = await OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation read --topic orders");
        await scene.DoAsync("acl add --user alice --operation alter --cluster");

        Assert.Contains(
            " Unknown ",
            (await alice.DoAsync(scene.Own("txn list --topic orders"))).Out,
            StringComparison.Ordinal
        );
        Assert.Empty((await alice.DoAsync(scene.Own("txn abort --hanging-in orders --yes -o json"))).Items);
        var aborted = await alice.UntilAsync(
            scene.Own("txn abort --hanging-in orders --silent-for 1ms --yes -o json"),
            static outcome => outcome.Items.Length > 0
        );

        Assert.Equal("Hanging", Assert.Single(aborted.Expect(ExitCode.Success).Items).GetProperty("state").GetString());
        await NothingIsOpenAsync(scene);
    }

    [Fact]
    public async Task A_transaction_whose_coordinator_is_offline_is_not_considered_lost()
    {
        await using var own = await LiveCluster.StartAsync(3);
        var scene = await CliScenario.SetAsync(own, hasGroup: false);
        await using var openTransaction = await OperatorScenario.OpenTransactionAsync(scene);
        await CoordinateOnlyAtAsync(scene, 3);
        await OperatorScenario.StopAsync(scene, 3);

        var rejection = await scene.RunAsync("txn abort --hanging-in orders --silent-for 1ms --yes");

        await own.Cluster[3].StartAgainAsync(Ct);
        rejection.Fails(
            ExitCode.Conflict,
            "Nothing was aborted.",
            "A partition of __transaction_state has no leader",
            "raftlog cluster health"
        );
        await scene.Shell.UntilAsync(scene.Own("txn list --topic orders"), static outcome =>
            outcome.Out.Contains(" Ongoing ", StringComparison.Ordinal)
        );
    }

    /// <summary>Reduces the coordinator partition of <c>payments</c> to one replica.</summary>
    private static async Task CoordinateOnlyAtAsync(CliScenario scene, int broker)
    {
        var admin = scene.Live.Client.Admin;
        var partitions = (await admin.DescribeTopicAsync(TopicNames.TransactionState, Ct)).Partitions.Count;
        var home = new TopicPartition(
            TopicNames.TransactionState,
            KeyPartitioner.PartitionOf(scene.Payments, partitions)
        );
        await admin.ReassignPartitionsAsync(
            new Dictionary<TopicPartition, IReadOnlyList<int>> { [home] = [broker] },
            Ct
        );
        await Waiting.UntilAsync(async () => (await admin.ListReassignmentsAsync(Ct)).Count == 0);
    }

    private static Task<Outcome> NothingIsOpenAsync(CliScenario scene) =>
        scene.Shell.UntilAsync(scene.Own("txn list --topic orders -o json"), static outcome =>
            outcome.Expect(ExitCode.Success).Items.Length == 0
        );
}
