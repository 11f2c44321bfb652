using RaftLog.Cli.Records.Copying;
using RaftLog.Cli.Tests.Mirrors;
using RaftLog.Records;
using RaftLog.Testing;
using RaftLog.TestKit.Processes;

namespace RaftLog.Cli.Tests.Records;

/// <summary><c>raftlog topic copy</c> is exact, or it fails.</summary>
public class TopicCopyTests(LiveCluster live)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_repeated_copy_adds_only_the_new_records()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic copy orders payments");
        await scene.DoAsync("produce orders -p 1 -H why=late -z zstd", "late\n");

        Assert.Equal(
            1,
            (await scene.DoAsync("topic copy orders payments -o json")).Item.GetProperty("records").GetInt32()
        );

        await AssertCopiedAsync(scene);
    }

    [Theory]
    [InlineData("retention.ms=1h", "retention would delete the older records")]
    [InlineData("retention.bytes=1MiB", "retention may delete records")]
    [InlineData("cleanup.policy=compact", "only the last record of each key")]
    [InlineData("message.timestamp.type=LogAppendTime", "replace the records' timestamps")]
    public async Task A_target_that_would_lose_or_change_records_is_rejected(string config, string consequence)
    {
        var scene = await StartAsync($"-c {config}");

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Conflict, consequence, "--ignore-configs");

        Assert.Empty(await MirrorPair.ReadAsync(live, scene.Payments));
        Assert.Contains(
            consequence,
            (await scene.DoAsync("topic copy orders payments --ignore-configs")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_record_that_fits_only_compressed_keeps_its_codec()
    {
        var scene = await StartAsync();
        await using var producer = live.Client.CreateProducer<string, string>(
            new() { Compression = CompressionCodec.Zstd, RequestBytesMax = 4 << 20 }
        );
        await producer.SendAsync(scene.Orders, "large", new string('x', 2 << 20), ct: Ct);

        await scene.DoAsync("topic copy orders payments");

        await AssertCopiedAsync(scene);
    }

    [Fact]
    public async Task Nothing_is_written_behind_a_rejected_record_and_the_copy_resumes_there()
    {
        var scene = await StartAsync("-c max.message.bytes=1000");
        await scene.DoAsync("produce orders -p 0", $"before\n{new string('x', 2000)}\nafter\n");

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Failed, $"offset 3 of {scene.Orders}-0");

        Assert.Equal("order 0\norder 3\nbefore\n", (await scene.DoAsync("consume payments -p 0 --until end")).Out);
        await scene.DoAsync("topic copy orders payments --until @3");
        await scene.DoAsync("topic config unset payments max.message.bytes --yes");
        await scene.DoAsync("topic copy orders payments");
        await AssertCopiedAsync(scene);
    }

    [Fact]
    public async Task A_copy_that_was_interrupted_before_its_acknowledgement_resumes_without_duplicates()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var scene = await CliScenario.SetAsync(own, hasGroup: false);
        await scene.DoAsync("topic create payments -p 2");
        own.Cluster[1].Faults.LoseNextAnswer("Produce", times: int.MaxValue);

        var copy = scene.Shell.Start(scene.Own("topic copy orders payments"));
        await Waiting.UntilAsync(async () => (await MirrorPair.ReadAsync(own, scene.Payments)).Count > 0);
        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Conflict, "running already");
        (await copy.InterruptAsync()).Expect(ExitCode.Interrupted);
        await own.Cluster[1].Faults.HealAsync();
        await scene.DoAsync("topic copy orders payments");

        Assert.Equal(
            Enumerable.Range(0, 6).Select(static i => $"order {i}"),
            (await scene.DoAsync("consume payments --until end")).Lines.Order()
        );
    }

    [Fact]
    public async Task Offsets_that_the_source_has_deleted_are_named()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic copy orders payments");
        await scene.DoAsync("produce orders -p 0", "lost\nlost too\nkept\n");
        await live.Client.Admin.DeleteRecordsAsync(
            scene.Orders,
            Position.AtOffsets(new Dictionary<int, long> { [0] = 4 }),
            Ct
        );
        var gap = $"offsets 2 to 3 of {scene.Orders}-0";

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Failed, gap, "--skip-gaps");

        Assert.Contains(
            gap,
            (await scene.DoAsync("topic copy orders payments --skip-gaps")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal("order 0\norder 3\nkept\n", (await scene.DoAsync("consume payments -p 0 --until end")).Out);
    }

    [Fact]
    public async Task A_copy_can_start_at_another_offset_in_each_partition()
    {
        var scene = await StartAsync();

        (await scene.RunAsync("topic copy orders payments --from @0:1,2:0")).Fails(ExitCode.UsageError, "partition 1");
        (await scene.RunAsync("topic copy orders payments --from @0:1,0:2")).Fails(ExitCode.UsageError, "@0:42,1:17");
        await scene.DoAsync("topic copy orders payments --from @0:1,1:2,2:0");
        await scene.DoAsync("topic copy orders payments --from @0:1,1:2,2:0");

        Assert.Equal(
            ["order 2", "order 3", "order 5"],
            (await scene.DoAsync("consume payments --until end")).Lines.Order()
        );
    }

    [Fact]
    public async Task A_start_offset_that_was_deleted_is_a_gap()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic trim orders --before end -p 0 --yes");

        (await scene.RunAsync("topic copy orders payments --from @1")).Fails(
            ExitCode.Failed,
            $"offsets 1 to 1 of {scene.Orders}-0"
        );

        await scene.DoAsync("topic copy orders payments --from @0");
    }

    [Fact]
    public async Task An_expired_record_behind_recent_records_stops_the_copy()
    {
        var scene = await StartAsync("-c retention.ms=5d");
        await using var producer = live.Client.CreateProducer<string, string>();
        await producer.SendAsync(
            scene.Orders,
            "k",
            "backfill",
            new() { Partition = 0, Timestamp = CliScenario.Dawn.AddDays(-5) },
            Ct
        );

        (await scene.RunAsync("topic copy orders payments")).Fails(
            ExitCode.Conflict,
            $"Offset 2 of {scene.Orders}-0 is older"
        );
    }

    [Theory]
    [InlineData("retention.bytes=1MiB", "-p 1 -c retention.bytes=1MiB", "fewer partitions")]
    [InlineData("retention.ms=1h share.retention.policy=wait", "-p 3 -c retention.ms=1h", "older records")]
    public async Task Equal_limits_can_lose_records_too(string sourceConfigs, string target, string consequence)
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync("queue create mailers orders");
        await scene.DoAsync($"topic config set orders {sourceConfigs} --yes");
        await scene.DoAsync($"topic create payments {target}");

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Conflict, consequence);
    }

    [Fact]
    public async Task The_target_is_checked_although_the_source_cannot_be_described()
    {
        var scene = await StartAsync("-c retention.ms=1h");
        var alice = await Operating.OperatorScenario.AliceAsync(scene);
        await scene.DoAsync("acl add --user alice --operation read --topic orders");
        await scene.DoAsync("acl add --user alice --operation all --topic payments");

        (await alice.RunAsync(scene.Own("topic copy orders payments"))).Fails(ExitCode.Conflict, "older records");
    }

    [Fact]
    public async Task A_copy_does_not_change_its_partitioning()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic copy orders payments");
        await scene.DoAsync("topic partitions orders --total 4 --yes");

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Conflict, "two partitions");

        await scene.DoAsync("topic partitions payments --total 4 --yes");
        await scene.DoAsync("topic copy orders payments");
    }

    [Fact]
    public async Task Requests_stay_within_their_size_limit()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var scene = new CliScenario(own);
        await scene.DoAsync("topic create orders payments -p 3");
        foreach (var partition in Enumerable.Range(0, 3))
            await scene.DoAsync($"produce orders -p {partition}", new string('x', 600));
        own.Cluster[1].Faults.DelayNext("Produce", TimeSpan.FromMilliseconds(1), times: 10);

        await scene.DoAsync("topic copy orders payments -X max.request.size=1024 -z none");
        Assert.Equal(7, own.Cluster[1].Faults.CountLeft("Produce"));
    }

    [Fact]
    public async Task An_emptied_target_is_filled_again()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic copy orders payments");
        await scene.DoAsync("topic trim payments --before end --yes");

        await scene.DoAsync("topic copy orders payments");

        Assert.Equal(6, (await MirrorPair.ReadAsync(live, scene.Payments)).Count);
    }

    [Theory]
    [InlineData("orders", "truncated or restored")]
    [InlineData("payments", "has lost records")]
    public async Task A_topic_that_has_lost_copied_records_is_not_continued(string topic, string problem)
    {
        await using var own = await LiveCluster.StartAsync(1);
        var scene = new CliScenario(own);
        await scene.DoAsync("topic create orders payments");
        await scene.DoAsync($"topic config set {topic} raftlog.durability=quorum-memory");

        // The background fsync can come before the crash.
        var written = 0;
        do
        {
            await scene.DoAsync("produce orders", "a\nb\nc\n");
            await scene.DoAsync("topic copy orders payments");
            await own.Cluster[1].CrashAsync();
            await own.Cluster[1].StartAgainAsync(Ct);
            written += 3;
        } while ((await scene.DoAsync($"consume {topic} --until end")).Out.Count('\n') == written && written < 60);

        await scene.DoAsync($"produce {topic}", topic == "orders" ? "d\ne\nf\ng\n" : "d\n");

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Conflict, problem);
    }

    [Fact]
    public async Task A_compacted_source_is_not_continued_after_its_tombstones_may_be_gone()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic config set orders cleanup.policy=compact,delete delete.retention.ms=0 --yes");
        await scene.DoAsync("topic copy orders payments");

        (await scene.RunAsync("topic copy orders payments")).Fails(ExitCode.Conflict, "tombstones");

        await scene.DoAsync("topic copy orders payments --skip-gaps");
    }

    [Fact]
    public async Task An_old_range_of_a_compacted_source_is_not_appended_to_earlier_records()
    {
        var scene = await StartAsync();
        await scene.DoAsync("topic config set orders cleanup.policy=compact,delete delete.retention.ms=0 --yes");
        await scene.DoAsync("produce payments", "earlier\n");

        (await scene.RunAsync("topic copy orders payments --from @1")).Fails(ExitCode.Conflict, "tombstones");

        await scene.DoAsync("topic copy orders payments --from @1 --skip-gaps");
    }

    [Fact]
    public async Task The_uncopied_records_of_a_failover_do_not_replace_newer_values()
    {
        await using var old = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var promoted = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        var shell = live.UnauthorizedUser();
        await shell.DoAsync($"profile add new -b {promoted.BootstrapServers}");
        foreach (var (broker, value) in new[] { (old, "uncopied"), (promoted, "newer") })
        {
            await shell.DoAsync($"topic create users -p 1 -c cleanup.policy=compact -b {broker.BootstrapServers}");
            await shell.DoAsync($"produce users --key ann -b {broker.BootstrapServers}", $"copied\n{value}\n");
        }

        var copy = $"topic copy users users --from @1 -b {old.BootstrapServers} --to-profile new";

        (await shell.RunAsync(copy)).Fails(ExitCode.Conflict, "would replace their values");
        await shell.DoAsync($"{copy} --ignore-configs");
    }

    [Fact]
    public async Task A_whole_copy_warns_of_the_keys_in_a_compacted_target()
    {
        var scene = await StartAsync("-c cleanup.policy=compact");
        await scene.DoAsync("produce payments --key deleted", "earlier\n");

        var outcome = await scene.DoAsync("topic copy orders payments --ignore-configs --dry-run");

        Assert.Contains("keeps the keys that the source lacks", outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_way_back_names_the_records_that_only_the_old_cluster_has()
    {
        await using var old = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        await using var promoted = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        var shell = live.UnauthorizedUser();
        await shell.DoAsync($"profile add old -b {old.BootstrapServers}");
        foreach (var broker in new[] { old, promoted })
        {
            await shell.DoAsync($"topic create orders -p 1 -b {broker.BootstrapServers}");
            await shell.DoAsync($"produce orders -b {broker.BootstrapServers}", "copied\nown\n");
        }

        var copy = $"topic copy orders orders -b {promoted.BootstrapServers} --to-profile old";

        (await shell.RunAsync($"{copy} --from @0:3")).Fails(ExitCode.Conflict, "ends at offset 2, before offset 3");
        var outcome = await shell.DoAsync($"{copy} --from @0:1");
        Assert.Contains("own records starting at offset 1", outcome.Out + outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_no_checkpoint_is_left_alone_unless_it_is_empty()
    {
        var scene = await StartAsync();
        var path = scene.Shell.Write("notes.txt", "my notes");

        (await scene.RunAsync("topic copy orders payments --checkpoint notes.txt")).Fails(
            ExitCode.Conflict,
            "is not a checkpoint"
        );

        Assert.Equal("my notes", await File.ReadAllTextAsync(path, Ct));
        scene.Shell.Write("notes.txt", "");
        await scene.DoAsync("topic copy orders payments --checkpoint notes.txt");
    }

    [Fact]
    public async Task A_special_file_is_not_replaced_by_a_checkpoint()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no FIFOs in its file systems.");
        var scene = await StartAsync();
        var path = scene.Shell.Write("pipe", "");
        File.Delete(path);
        (await new ProcessCommand("mkfifo", path).RunAsync()).EnsureSuccess();

        (await scene.RunAsync("topic copy orders payments --checkpoint pipe")).Fails(
            ExitCode.Conflict,
            "is not a regular file"
        );
    }

    [Fact]
    public async Task A_round_is_bounded_by_its_size_after_decompression()
    {
        var scene = new CliScenario(live);
        await scene.DoAsync("topic create orders -p 1");
        await using var producer = live.Client.CreateProducer<string, string>(
            new() { Compression = CompressionCodec.Zstd }
        );
        for (var i = 0; i < 4; i++)
            await producer.SendAsync(scene.Orders, "k", new string('x', 100_000), ct: Ct);
        using var source = new CopySource(live.Client, scene.Orders, new());

        var rounds = source.ReadAsync(new() { [0] = 0 }, new() { [0] = 4 }, roundBytes: 150_000, Ct);

        Assert.Equal(2, (await rounds.FirstAsync(Ct)).Ends[0]);
    }

    private async Task<CliScenario> StartAsync(string targetConfigs = "")
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        await scene.DoAsync($"topic create payments -p 3 {targetConfigs}");
        return scene;
    }

    private async Task AssertCopiedAsync(CliScenario scene) =>
        Assert.Equal(await MirrorPair.ReadAsync(live, scene.Orders), await MirrorPair.ReadAsync(live, scene.Payments));
}
