using RaftLog.Cli.Tests.Explaining;
using RaftLog.Records;

namespace RaftLog.Cli.Tests.Mirrors;

/// <summary>What a running mirror copies.</summary>
public class MirrorCopyTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_keep_their_offsets_in_every_codec_and_isolation_level()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 10, partitions: 2);
        foreach (var codec in Enum.GetValues<CompressionCodec>())
        {
            await using var producer = pair.Source.Client.CreateProducer<string, string>(
                new() { Compression = codec, TransactionalId = $"{codec}" }
            );
            foreach (var commits in (bool[])[false, true])
            {
                var transaction = await producer.BeginTransactionAsync(Ct);
                var options = new RecordOptions
                {
                    Headers = [new("codec", new[] { (byte)codec })],
                    Timestamp = CliScenario.Dawn,
                };
                await transaction.SendAsync("orders", "k", $"{codec} {commits}", options with { Partition = 0 }, Ct);
                await transaction.SendTombstoneAsync("orders", "k", options with { Partition = 1 }, Ct);
                await (commits ? transaction.CommitAsync(Ct) : transaction.AbortAsync(Ct));
            }
        }

        // The log then starts inside a batch.
        await pair.AtSource.DoAsync("topic trim orders --before @3 --yes");

        await pair.MirrorAsync();

        await pair.AssertCopiedAsync("orders");
        Assert.Equal(14, (await MirrorPair.ReadAsync(pair.Target, "orders")).Count);
        Assert.Equal(24, (await MirrorPair.ReadAsync(pair.Target, "orders", Isolation.ReadUncommitted)).Count);
    }

    [Fact]
    public async Task Clients_cannot_change_a_mirrored_topic()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 3);
        await pair.CreateAsync("empty", records: 0);
        await pair.MirrorAsync();

        foreach (
            var line in (string[])
                [
                    "produce orders",
                    "produce empty",
                    "topic trim orders --before end --yes",
                    "topic partitions orders --total 2 --yes",
                    "topic config set orders retention.ms=1 --yes",
                ]
        )
        {
            var outcome = await pair.AtTarget.RunAsync(line, "intruder\n");
            Assert.True(
                outcome.ExitCode != ExitCode.Success && outcome.Error.Contains("mirror", StringComparison.Ordinal),
                outcome.ToString()
            );
        }

        await pair.AssertCopiedAsync("orders");
        await pair.AssertCopiedAsync("empty");
        await ExplainOutput.ByAsync(pair.AtTarget, "partition orders-0", "mirrored");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task New_topics_partitions_and_configs_follow_the_source()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 3, configs: "-c max.message.bytes=54321");
        await pair.MirrorAsync("--exclude private*");

        await pair.AtSource.DoAsync("topic partitions orders --total 3 --yes");
        await pair.AtSource.DoAsync("topic config unset orders max.message.bytes --yes");
        await pair.AtSource.DoAsync("topic config set orders retention.ms=30d --yes");
        await pair.CreateAsync("private.notes", records: 1);
        await pair.CreateAsync("payments", records: 4, partitions: 2);
        await pair.AtSource.DoAsync("produce orders -p 2", "late\n");

        await pair.AssertCopiedAsync("payments");
        await pair.AssertCopiedAsync("orders");
        const string export = "cluster export --only topics";
        await pair.AtSource.DoAsync("topic delete private.notes --yes");
        Assert.Equal((await pair.AtSource.DoAsync(export)).Out, (await pair.AtTarget.DoAsync(export)).Out);
    }

    [Fact]
    public async Task The_log_start_follows_the_source_and_the_own_retention_rests()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 10);
        await pair.MirrorAsync();

        await pair.Target.Cluster.Time.AdvanceAsync(TimeSpan.FromDays(30));
        Assert.Equal(10, (await MirrorPair.ReadAsync(pair.Target, "orders")).Count);

        // No record arrives with this trim.
        await pair.AtSource.DoAsync("topic trim orders --before @4 --yes");
        await pair.AssertCopiedAsync("orders");

        // This trim goes beyond the end of the copy.
        await pair.AtTarget.DoAsync("mirror stop kafka");
        await pair.AtTarget.UntilAsync("mirror status", static status =>
            status.Out.Contains("stopped", StringComparison.Ordinal)
        );
        await pair.WriteAsync("orders", records: 10);
        await pair.AtSource.DoAsync("topic trim orders --before @15 --yes");
        await pair.MirrorAsync();
        await pair.AssertCopiedAsync("orders");
    }

    [Fact]
    public async Task A_restarted_broker_continues_at_its_log_end()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 10, partitions: 2);
        await pair.MirrorAsync();

        await pair.Target.Cluster[1].CrashAsync();
        await pair.WriteAsync("orders", records: 10, partitions: 2);
        await pair.Target.Cluster[1].StartAgainAsync(Ct);

        await pair.AssertCopiedAsync("orders");
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Crashes_of_leaders_in_both_clusters_lose_and_repeat_nothing()
    {
        await using var pair = await MirrorPair.StartAsync(sourceBrokers: 3, targetBrokers: 3);
        await pair.CreateAsync("orders", records: 300, partitions: 3);
        await pair.MirrorAsync();

        foreach (var cluster in (LiveCluster[])[pair.Source, pair.Target, pair.Source, pair.Target])
        {
            var leader = cluster.Cluster[await cluster.Cluster.LeaderOfAsync("orders", cancellationToken: Ct)];
            var writing = pair.WriteAsync("orders", records: 3000, partitions: 3);
            await leader.CrashAsync();
            await writing;
            await leader.StartAgainAsync(Ct);
        }

        await pair.AssertCopiedAsync("orders");
    }

    [Fact]
    public async Task A_full_disk_blocks_the_copy_until_there_is_space()
    {
        await using var pair = await MirrorPair.StartAsync();
        await pair.CreateAsync("orders", records: 1);
        await pair.MirrorAsync();

        await pair.Target.Cluster[1].Faults.FillDiskAsync();
        await pair.WriteAsync("orders", records: 10);
        Assert.Equal(["orders-0"], await pair.AwaitProblemAsync("noSpace"));
        await pair.AtTarget.UntilAsync("mirror status --partitions -o json", static status =>
            status.Items[0].GetProperty("partitions")[0].GetProperty("sourceEnd").ToString() == "11"
        );

        await pair.Target.Cluster[1].Faults.HealAsync();
        await pair.AssertCopiedAsync("orders");
    }
}
