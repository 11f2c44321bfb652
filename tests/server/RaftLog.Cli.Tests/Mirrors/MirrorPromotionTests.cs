using RaftLog.Cli.Tests.Explaining;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>Moving clients to a mirror. A promotion watches the source for some seconds.</summary>
public class MirrorPromotionTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_group_continues_at_its_last_offset_and_a_producer_with_a_mirrored_id_loses_nothing()
    {
        await using var pair = await MirrorPair.StartAsync();
        foreach (var cluster in (LiveCluster[])[pair.Source, pair.Target])
            await cluster
                .Cluster[1]
                .Server!.Member.Metadata.DecideAsync(static m => m.DecideAllocateProducerIds(new(1), random: 0), Ct);
        await pair.CreateAsync("orders", records: 5);
        await pair.MirrorAsync();
        await pair.AtSource.DoAsync("consume orders -g billing -n 3");

        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        // Both clusters count from the same producer id, and the same sequence numbers would be duplicates.
        await pair.AtTarget.DoAsync("produce orders", "a\nb\nc\nd\ne\n");
        var ids = await Task.WhenAll(
            ((LiveCluster[])[pair.Source, pair.Target]).Select(static async cluster =>
                (await cluster.Client.Admin.DescribeProducersAsync("orders", Ct))[0].Single().ProducerId
            )
        );
        Assert.Equal(ids[0], ids[1]);
        Assert.Equal("3\n4\na\nb\nc\nd\ne\n", (await pair.AtTarget.DoAsync("consume orders -g billing -n 7")).Out);
        Assert.Contains(
            "promoted earlier",
            (await pair.AtTarget.DoAsync("mirror promote kafka --yes")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_open_transaction_and_an_active_group_prevent_the_promotion()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CommitAtSourceAsync("billing", "orders", 0);
        await using var consumer = pair.Source.Client.CreateConsumer(
            new ConsumerOptions<string, string> { GroupId = "billing", Topics = ["orders"] }
        );
        await consumer.ReadAsync(Ct).FirstAsync(Ct);
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "orders");
        await pair.MirrorAsync();

        var outcome = (await pair.AtTarget.RunAsync("mirror promote kafka --wait 1ms --yes -o json")).Fails(
            ExitCode.Conflict
        );

        Assert.Equal(["groupActive", "openTransaction"], MirrorPair.CodesOf(outcome.Item).Order());
        (await pair.AtTarget.RunAsync("produce orders", "early\n")).Expect(ExitCode.Failed);
    }

    [Fact]
    public async Task An_interrupted_promotion_warns_that_it_may_take_effect()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "orders");
        await pair.MirrorAsync();
        var promotion = pair.AtTarget.Start("mirror promote kafka --yes");
        await promotion.WaitForTextAsync("Waiting.");

        var outcome = (await promotion.InterruptAsync()).Expect(ExitCode.Interrupted);

        Assert.Contains("may still take effect", outcome.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_forced_promotion_aborts_open_transactions_and_reports_what_may_be_missing()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        var producer = pair.Source.Client.CreateProducer<string, string>(
            new() { TransactionalId = "checkout", DisposeTimeout = TimeSpan.FromMilliseconds(1) }
        );
        await (await producer.BeginTransactionAsync(Ct)).SendAsync("orders", "k", "undecided", ct: Ct);
        await pair.WriteAsync("orders", records: 1);
        await pair.MirrorAsync();
        await pair.AtTarget.UntilAsync("mirror status --partitions -o json", static status =>
            status.Items[0].GetProperty("partitions")[0].GetProperty("completeAt").ToString() != ""
        );
        await pair.AtTarget.DoAsync("topic create taken");
        await pair.CreateAsync("taken", records: 1);
        await pair.AwaitProblemAsync("nameClash");
        await pair.Source.Cluster[1].CrashAsync();
        await producer.DisposeAsync();

        (await pair.AtTarget.RunAsync("mirror promote kafka --wait 1ms --yes")).Fails(
            ExitCode.Conflict,
            "Nothing was promoted"
        );
        var forced = (await pair.AtTarget.DoAsync("mirror promote kafka --force --yes -o json")).Item;

        var partition = forced.GetProperty("partitions")[0];
        Assert.Equal(
            (3, 1),
            (partition.GetProperty("end").GetInt64(), partition.GetProperty("abortedTransactions").GetInt32())
        );
        Assert.InRange(
            partition.GetProperty("completeAt").GetDateTimeOffset(),
            CliScenario.Dawn,
            DateTimeOffset.UtcNow
        );
        Assert.Equal(["unreachable", "nameClash"], MirrorPair.CodesOf(forced));
        await pair.AtTarget.DoAsync("produce orders", "new\n");
        await pair.Target.Cluster[1].CrashAsync();
        await pair.Target.Cluster[1].StartAgainAsync(Ct);
        Assert.Equal("0\n0\nnew\n", (await pair.AtTarget.DoAsync("consume orders --until end")).Out);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_forced_promotion_names_the_transactions_that_it_aborts_and_leaves_none_open()
    {
        await using var pair = await MirrorPair.StartAsync(targetBrokers: 3);
        await pair.CreateAsync("orders", records: 1);
        await using var first = await OpenTransaction.BeginAsync(pair.Source, "orders", "first");
        await using var second = await OpenTransaction.BeginAsync(pair.Source, "orders", "second");
        await pair.WriteAsync("orders", records: 1);
        await pair.MirrorAsync();

        var forced = await pair.AtTarget.DoAsync("mirror promote kafka --force --yes -o json");

        var aborted = forced.Item.GetProperty("aborted").EnumerateArray().ToList();
        Assert.Equal([1, 2], aborted.Select(static each => each.GetProperty("firstOffset").GetInt64()).Order());
        Assert.Distinct(aborted.Select(static each => each.GetProperty("producerId").GetInt64()));
        Assert.Equal(2, (await MirrorPair.ReadAsync(pair.Target, "orders")).Count);
        var repeated = await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");
        Assert.Contains("TOPIC PARTITION PRODUCER-ID FIRST-OFFSET", repeated.Rows);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_producer_that_was_forgotten_at_the_source_is_reported_until_its_topic_is_deleted()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 2);
        await pair.CreateAsync("payments", records: 2);
        await pair.MirrorAsync();
        await pair.AtTarget.DoAsync("mirror promote kafka --topics orders --yes");

        await pair.WriteAsync("orders", records: 1);
        await pair.WriteAsync("payments", records: 1);

        Assert.Equal(["orders-0"], await pair.AwaitProblemAsync("sourceAhead"));
        await ExplainOutput.ByAsync(pair.AtTarget, "partition orders-0", "mirrorSourceAhead");
        Assert.Equal(2, (await MirrorPair.ReadAsync(pair.Target, "orders")).Count);
        await pair.AssertCopiedAsync("payments");
        await pair.AtSource.DoAsync("topic delete orders --yes");
        await pair.AtTarget.UntilAsync("mirror status -o json", static outcome =>
            outcome.Items is [var mirror] && !MirrorPair.CodesOf(mirror).Contains("sourceAhead")
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Offsets_are_capped_at_the_copied_records_and_never_overwrite_a_local_group()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 5);
        await pair.CommitAtSourceAsync("billing", "orders", 2);
        await pair.CommitAtSourceAsync("ahead", "orders", 99);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await pair.AwaitGroupOffsetAsync("ahead", "orders", 5);

        Assert.Equal("2\n", (await pair.AtTarget.DoAsync("consume orders -g billing -n 1")).Out);
        await pair.CommitAtSourceAsync("billing", "orders", 5);

        Assert.Equal(["billing"], await pair.AwaitProblemAsync("groupDiffers"));
        await pair.AwaitGroupOffsetAsync("billing", "orders", 3);
        (await pair.AtTarget.RunAsync("mirror promote kafka --dry-run")).Fails(
            ExitCode.Conflict,
            "skip or repeat records"
        );
        (await pair.AtTarget.RunAsync("mirror promote kafka --yes")).Fails(ExitCode.Conflict, "skip or repeat records");
        await pair.CommitAtSourceAsync("billing", "orders", 3);
        var promotion = (await pair.AtTarget.DoAsync("mirror promote kafka --yes -o json")).Item;
        Assert.Equal("ahead", Assert.Single(promotion.GetProperty("groups").EnumerateArray()).GetString());
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_group_does_not_get_ahead_of_output_that_a_forced_promotion_loses()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("input", records: 5);
        await pair.CreateAsync("output", records: 1);
        await pair.CommitAtSourceAsync("processor", "input", 1);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("processor", "input", 1);
        await pair.AtSource.DoAsync(
            $"acl add --user {LiveCluster.MirrorUser} --deny --operation read --topic output --yes"
        );
        await pair.AwaitProblemAsync("unauthorized");

        await pair.WriteAsync("output", records: 4);
        await pair.CommitAtSourceAsync("processor", "input", 5);
        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["output-0"], await pair.AwaitProblemAsync("offsetsHeld"));
        await pair.AtTarget.DoAsync("mirror promote kafka --topics input --dry-run");
        var forced = await pair.AtTarget.DoAsync("mirror promote kafka --force --yes");
        Assert.Contains("by force", forced.Out, StringComparison.Ordinal);
        Assert.DoesNotContain(forced.Lines, static line => line.StartsWith("error", StringComparison.Ordinal));
        Assert.Equal([1], (await pair.Target.Client.Admin.ListGroupOffsetsAsync("processor", Ct)).Values);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_promotion_of_some_topics_keeps_the_held_offsets_of_the_others()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.CreateAsync("payments", records: 1);
        await pair.CommitAtSourceAsync("billing", "orders", 1);
        await using var first = await OpenTransaction.BeginAsync(pair.Source, "orders", "first");
        await pair.MirrorAsync();
        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromMinutes(1));
        await pair.AwaitProblemAsync("offsetsHeld");

        // Offsets that are read from now on wait for this transaction too.
        await using var second = await OpenTransaction.BeginAsync(pair.Source, "orders", "second");
        await pair.AtTarget.DoAsync("mirror promote kafka --topics payments --yes");
        await first.CommitAsync();

        await pair.AwaitGroupOffsetAsync("billing", "orders", 1);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Offsets_that_the_source_has_deleted_are_deleted_and_offsets_committed_here_stay()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 5);
        await pair.CommitAtSourceAsync("billing", "orders", 2);
        await pair.CommitAtSourceAsync("assigned", "orders", 2);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await pair.AwaitGroupOffsetAsync("assigned", "orders", 2);
        await pair.Target.Cluster[1].CrashAsync();
        await pair.Target.Cluster[1].StartAgainAsync(Ct);

        await pair.AtTarget.DoAsync("group seek assigned --to end --yes");
        (await pair.AtTarget.RunAsync("mirror promote kafka --yes")).Fails(ExitCode.Conflict, "skip or repeat records");
        await pair.AtSource.DoAsync("group delete billing assigned --yes");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        Assert.Empty(await pair.Target.Client.Admin.ListGroupOffsetsAsync("billing", Ct));
        Assert.Equal([5], (await pair.Target.Client.Admin.ListGroupOffsetsAsync("assigned", Ct)).Values);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_mirror_is_forgotten_an_hour_after_its_promotion()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 2);
        await pair.MirrorAsync();
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromMinutes(61));

        await pair.AtTarget.UntilAsync("mirror status -o json", static status => status.Items.Length == 0);
        (await pair.AtTarget.RunAsync("mirror start kafka")).Fails(ExitCode.Conflict, "another topic of the same name");
        await pair.AtTarget.DoAsync("produce orders", "new\n");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_promotion_waits_for_a_transaction_to_end()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await using var transaction = await OpenTransaction.BeginAsync(pair.Source, "orders");
        await pair.MirrorAsync();

        var promotion = pair.AtTarget.Start("mirror promote kafka --yes");
        await promotion.WaitForTextAsync("Waiting.");
        await transaction.CommitAsync();

        (await promotion.Ended).Expect(ExitCode.Success);
        Assert.Equal("0\nundecided\n", (await pair.AtTarget.DoAsync("consume orders --until end")).Out);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Copied_offsets_outlast_the_offset_retention_while_the_mirror_is_stopped()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 5);
        await pair.CommitAtSourceAsync("billing", "orders", 2);
        await pair.MirrorAsync();
        await pair.AwaitGroupOffsetAsync("billing", "orders", 2);
        await pair.AtTarget.DoAsync("mirror stop kafka");
        await pair.AtTarget.DoAsync("group seek local --topic orders --to end --yes");

        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromDays(8));

        await pair.AwaitGroupOffsetAsync("local", "orders", -1);
        Assert.Equal([2], (await pair.Target.Client.Admin.ListGroupOffsetsAsync("billing", Ct)).Values);
    }
}
