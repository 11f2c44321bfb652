using System.Net;
using System.Net.Sockets;
using RaftLog.Cli.Tests.Operating;
using RaftLog.Protocol;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>Mirroring together with each other feature that moves or removes records.</summary>
[Slow(SlowBecause.RealTime)]
public class MirrorFeatureTests
{
    private const string Compacted =
        "-c cleanup.policy=compact -c segment.ms=60000 -c min.cleanable.dirty.ratio=0.01 -c delete.retention.ms=30d";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Compaction_in_either_cluster_leaves_the_last_value_of_each_key()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("prices", records: 10, configs: Compacted);
        await pair.WriteAsync("prices", records: 10);
        await pair.WriteAsync("prices", records: 4);
        await MirrorPair.CompactAsync(pair.Source, "prices", until: 10);

        await pair.MirrorAsync();
        await pair.AssertCopiedAsync("prices");

        await pair.WriteAsync("prices", records: 7);
        await pair.AwaitOffsetsAsync("prices");
        await MirrorPair.CompactAsync(pair.Target, "prices", until: 10);
        await MirrorPair.CompactAsync(pair.Source, "prices", until: 10);

        // The restart compares the logs, which now consist of rewritten batches.
        await pair.Target.Cluster[1].CrashAsync();
        await pair.Target.Cluster[1].StartAgainAsync(Ct);
        await pair.AssertCopiedAsync("prices");
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");
        await pair.AtTarget.DoAsync("produce prices -k k0", "new\n");
        await MirrorPair.CompactAsync(pair.Target, "prices", until: 10);
        await pair.Target.Cluster[1].CrashAsync();
        await pair.Target.Cluster[1].StartAgainAsync(Ct);
        await pair.AtTarget.DoAsync("produce prices -k k1", "newer\n");
    }

    [Fact]
    public async Task A_copy_does_not_compact_records_whose_configs_it_has_not_read()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("prices", records: 3, configs: Compacted);
        await pair.MirrorAsync();
        await pair.Source.Client.Admin.DeleteAclsAsync(
            [AclFilter.Of(new(MirrorPair.Principal, AclOperation.DescribeConfigs, AclResource.Topic, "*"))],
            Ct
        );
        await pair.AwaitProblemAsync("unauthorized");
        await pair.AtSource.DoAsync("topic config set prices cleanup.policy=delete --yes");
        await pair.WriteAsync("prices", records: 3);
        await pair.AwaitOffsetsAsync("prices");

        // A topic of this cluster shows that the cleaner has run since.
        await pair.AtTarget.DoAsync($"topic create own {Compacted}");
        for (var round = 0; round < 2; round++)
        {
            await pair.AtTarget.DoAsync("produce own -k k", "old\nnew\n");
            await MirrorPair.CompactAsync(pair.Target, "own", until: 1);
        }

        await pair.AssertCopiedAsync("prices");
    }

    [Fact]
    public async Task Apply_leaves_the_topics_of_the_source_to_the_mirror()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1, configs: "-c retention.ms=90d");
        await pair.MirrorAsync();
        pair.AtTarget.Write("f.yaml", "topics: { orders: { partitions: 2 }, refunds: {}, own: {} }");

        await pair.CreateAsync("refunds", records: 2);
        await pair.AtTarget.DoAsync("cluster apply f.yaml --prune --yes");

        await pair.AssertCopiedAsync("refunds");
        await pair.AtTarget.DoAsync("produce own", "writable\n");

        pair.AtTarget.Write("own.yaml", "topics: { own: {} }");
        var prune = await pair.AtTarget.DoAsync("cluster apply own.yaml --prune --yes");
        Assert.Contains("Topic orders is not pruned", prune.Error, StringComparison.Ordinal);
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var blind = await pair.AtTarget.DoAsync(
            $"cluster apply own.yaml --prune --yes --admin-url http://{closed.LocalEndPoint}"
        );
        Assert.Contains("Topic orders is not pruned", blind.Error, StringComparison.Ordinal);
        await pair.AssertCopiedAsync("orders");

        await pair.Source.Cluster[1].CrashAsync();
        pair.AtTarget.Write("more.yaml", "topics: { invoices: {} }");
        (await pair.AtTarget.RunAsync("cluster apply more.yaml --yes")).Fails(
            ExitCode.Conflict,
            "cannot read its source"
        );
    }

    [Fact]
    public async Task Tiering_serves_mirrored_records_and_gaps_from_the_object_store()
    {
        await using var pair = await MirrorPair.StartAsync(store: new());
        await pair.CreateAsync("orders", records: 10);
        await pair.AtSource.DoAsync("topic trim orders --before end --yes");
        await pair.WriteAsync("orders", records: 10);
        await pair.MirrorAsync();

        await pair.AtTarget.DoAsync("topic config set orders remote.storage.enable=true local.retention.ms=1 --yes");
        await BackupTests.BackUpAsync(new CliScenario(pair.Target));
        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromDays(30));

        await pair.AssertCopiedAsync("orders");
        await pair.WriteAsync("orders", records: 5);
        await pair.AtSource.DoAsync("topic trim orders --before @13 --yes");
        await pair.AssertCopiedAsync("orders");
        await pair.AtTarget.DoAsync("cluster backup");
    }

    [Fact]
    public async Task A_restored_backup_has_writable_topics_without_aborted_records()
    {
        var store = new TestObjectStore();
        await using (var pair = await MirrorPair.StartAsync(store: store))
        {
            await pair.CreateAsync("orders", records: 2);
            await pair.CommitAtSourceAsync("billing", "orders", 1);
            await pair.MirrorAsync();
            await pair.AwaitGroupOffsetAsync("billing", "orders", 1);

            // A backup waits for the transaction's end.
            await using (await OpenTransaction.BeginAsync(pair.Source, "orders"))
                await pair.AwaitOffsetsAsync("orders");
            await BackupTests.BackUpAsync(new CliScenario(pair.Target));
        }

        await using var restored = await LiveCluster.StartAsync(1, store: store);
        var shell = restored.Administrator();
        await shell.DoAsync("cluster restore");

        await shell.DoAsync("produce orders", "a\nb\n");
        Assert.Equal("1\na\nb\n", (await shell.DoAsync("consume orders -g billing -n 3")).Out);
        Assert.Empty((await shell.DoAsync("mirror status -o json")).Items);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_whose_marker_a_restored_source_lacks_keeps_its_outcome(bool isCommitted)
    {
        var source = await MirrorPair.StartSourceAsync(store: new());
        await using var pair = new MirrorPair(source, await LiveCluster.StartAsync(1, mirrorSource: source));
        await pair.CreateAsync("orders", records: 1);
        await using var first = source.Client.CreateProducer<string, string>(new() { TransactionalId = "first" });
        var decided = await first.BeginTransactionAsync(Ct);
        await decided.SendAsync("orders", "k", "decided", ct: Ct);
        await using var undecided = await OpenTransaction.BeginAsync(source, "orders", "second");
        await (isCommitted ? decided.CommitAsync(Ct) : decided.AbortAsync(Ct));
        var original = source
            .Cluster[1]
            .Server!.Node.Host.Partitions.Single(static each => each.Name.Topic == "orders");
        await Waiting.UntilAsync(() => original.Status.LastStableOffset.Value == 2);
        await pair.AtSource.DoAsync("topic restore orders --as restored --accept orders-0");
        await pair.MirrorAsync("--topics restored");

        await pair.AtTarget.DoAsync("mirror promote kafka --yes");

        var records = await MirrorPair.ReadAsync(pair.Target, "restored");
        Assert.Equal(isCommitted ? 2 : 1, records.Count);
        Assert.Equal(await MirrorPair.ReadAsync(source, "restored"), records);
    }

    [Fact]
    public async Task A_queue_delivers_mirrored_records_once_across_gaps_and_the_promotion()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("jobs", records: 10, configs: Compacted);
        await pair.WriteAsync("jobs", records: 10);
        await pair.WriteAsync("jobs", records: 9);
        await MirrorPair.CompactAsync(pair.Source, "jobs", until: 10);
        await pair.MirrorAsync();
        await pair.AtTarget.DoAsync("group config set workers share.auto.offset.reset=earliest");
        await using var consumer = pair.Target.Client.CreateShareConsumer(
            new ShareConsumerOptions<string, string> { GroupId = "workers", Topics = ["jobs"] }
        );
        List<long> offsets = [];

        await foreach (var each in consumer.ReadAsync(Ct).Take(11))
        {
            offsets.Add(each.Record.Offset);
            if (offsets.Count != 10)
                continue;
            await pair.AtTarget.DoAsync("mirror promote kafka --yes");
            await pair.AtTarget.DoAsync("produce jobs -k new", "new\n");
        }

        Assert.Equal(Enumerable.Range(19, 11).Select(static each => (long)each), offsets.Order());
    }

    [Fact]
    public async Task A_witness_lets_the_copy_continue_and_reassigned_replicas_keep_the_mirror_state()
    {
        await using var pair = await MirrorPair.StartAsync(targetBrokers: 3);
        await pair.CreateAsync("orders", records: 10);
        await pair.AtSource.DoAsync("topic trim orders --before @5 --yes");
        await pair.MirrorAsync("--replication-factor 2");
        var replicas = (await pair.Target.Client.Admin.DescribeTopicAsync("orders", Ct)).Partitions[0].Replicas;
        var witness = Enumerable.Range(1, 3).Except(replicas).Single();

        var leader = pair.Target.Cluster[await pair.Target.Cluster.LeaderOfAsync("orders", cancellationToken: Ct)];
        await leader.CrashAsync();
        await pair.WriteAsync("orders", records: 10);
        await leader.StartAgainAsync(Ct);
        await pair.AssertCopiedAsync("orders");

        await pair.AtTarget.UntilAsync($"partition reassign orders-0 --to {witness} --yes", static outcome =>
            outcome.ExitCode == ExitCode.Success
        );
        await pair.WriteAsync("orders", records: 10);
        await pair.AssertCopiedAsync("orders");
        (await pair.AtTarget.RunAsync("produce orders", "early\n")).Expect(ExitCode.Failed);
        await pair.AtTarget.DoAsync("mirror promote kafka --yes");
        await pair.AtTarget.DoAsync("produce orders", "new\n");
    }
}
