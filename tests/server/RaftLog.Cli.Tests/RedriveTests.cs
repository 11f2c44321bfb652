using RaftLog.Cli.Tests.Operating;
using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog queue redrive</c></summary>
public class RedriveTests(LiveCluster live)
{
    private readonly CliScenario _scene = new(live);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--offset 1-2", "1 2")]
    [InlineData("--offset 0 --offset 3 -p 0 -t orders", "0 3")]
    [InlineData("--reason TIMEOUT", "1 3")]
    [InlineData("--since -150m --until -30m", "2 3")]
    [InlineData("--count 1", "0")]
    [InlineData("-p 1", "")]
    public async Task Selected_letters_are_sent_and_a_later_run_sends_only_the_others(string selection, string sent)
    {
        await WriteHostedLettersAsync(4);

        await _scene.DoAsync($"queue redrive billing --dead-letters payments --yes {selection}");
        Assert.Equal(sent, string.Join(' ', await ValuesAsync()));
        await _scene.DoAsync("queue redrive billing --dead-letters payments --yes");

        Assert.Equal(["0", "1", "2", "3"], (await ValuesAsync()).Order());
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --quiet")]
    public async Task Letters_that_were_deleted_before_their_redrive_are_reported(string options)
    {
        await WriteHostedLettersAsync(4);
        await _scene.DoAsync("queue redrive billing --dead-letters payments --yes --offset 1");
        await live.Client.Admin.DeleteRecordsAsync(
            _scene.Payments,
            Position.AtOffsets(new Dictionary<int, long> { [0] = 3 }),
            Ct
        );

        var outcome = await _scene.DoAsync($"queue redrive billing --dead-letters payments --yes{options}");

        Assert.Contains("Up to 2 dead letters below offset 3", outcome.Error, StringComparison.Ordinal);
        Assert.Equal(["1", "3"], await ValuesAsync());
    }

    [Fact]
    public async Task Progress_beyond_the_last_letter_is_reported_with_the_command_that_resets_it()
    {
        await WriteHostedLettersAsync(2);
        await live.Client.Admin.AlterGroupOffsetsAsync(
            _scene.Own("billing.redrive"),
            new Dictionary<TopicPartition, long> { [new(_scene.Payments, 0)] = 3 },
            Ct
        );
        const string Redrive = "queue redrive billing --dead-letters payments --yes";
        const string Reset = "group seek billing.redrive -t payments -p 0 --to start";

        (await _scene.RunAsync(Redrive)).Fails(ExitCode.Conflict, "has lost letters", _scene.Own(Reset));

        await _scene.DoAsync($"{Reset} --yes");
        await _scene.DoAsync(Redrive);
        Assert.Equal(["0", "1"], await ValuesAsync());
    }

    [Fact]
    public async Task A_selected_letter_is_sent_once_although_the_others_alternate_with_foreign_records()
    {
        await WriteHostedLettersAsync(1);
        await using var producer = live.Client.CreateProducer<string, string>();
        var (random, own) = (new Random(1), HeadersOf("raftlog-dlq-", [$"group={_scene.Billing}"]));
        for (var i = 0; i < 30_000; i++)
            await producer.EnqueueAsync(
                _scene.Payments,
                null,
                "",
                new() { Headers = random.Next(2) == 0 ? own : [] },
                Ct
            );
        await producer.FlushAsync(Ct);

        for (var run = 0; run < 2; run++)
            await _scene.DoAsync("queue redrive billing --dead-letters payments --yes -t orders");

        Assert.Equal(["0"], await ValuesAsync());
    }

    [Fact]
    public void Skipped_offsets_are_stored_only_next_to_finished_letters()
    {
        var finished = new FinishedLetters();
        foreach (var first in (int[])[0, 3, 6, 9, 12])
            finished.Skip(first, first + 2);
        finished.Add(8, 9);

        var (offset, metadata) = finished.ToCommit();

        var stored = FinishedLetters.FromCommit(offset, metadata);
        Assert.Equal([0, 1, 6, 7, 8, 9, 10], Enumerable.Range(0, 15).Where(i => stored.Contains(i)));
    }

    [Theory]
    [InlineData(256, 256)]
    [InlineData(5000, 256)]
    public void A_commit_has_the_newest_sent_records_that_fit(int partitions, int keptMin)
    {
        var (random, finished) = (new Random(1), new FinishedLetters());
        for (var partition = 0; partition < partitions; partition++)
            finished.AddSent(new("orders", partition, random.Next(10_000_000), (uint)random.NextInt64()));

        var (offset, metadata) = finished.ToCommit();

        var kept = FinishedLetters.FromCommit(offset, metadata).Sent;
        Assert.InRange(metadata.Length, 0, 4096);
        Assert.InRange(kept.Count, keptMin, partitions);
        Assert.Equal(finished.Sent.TakeLast(kept.Count), kept);
    }

    [Fact]
    public async Task A_low_limit_for_offset_metadata_repeats_no_letter()
    {
        await using var own = await LiveCluster.StartAsync(1);
        await own.Cluster[1].StopAsync();
        own.Options[0].Groups[BrokerConfigs.OffsetMetadataMaxBytes] = "16";
        await own.Cluster[1].StartAgainAsync(Ct);
        var owner = new RedriveTests(own);
        await owner.WriteHostedLettersAsync(2);

        for (var run = 0; run < 2; run++)
            await owner._scene.DoAsync("queue redrive billing --dead-letters payments --yes");

        Assert.Equal(["0", "1"], await owner.ValuesAsync());
    }

    [Fact]
    public async Task A_wrong_group_or_source_topic_is_reported()
    {
        await WriteHostedLettersAsync(2);

        var outcome = await _scene.DoAsync("queue redrive mailers --dead-letters payments --yes");

        Assert.Contains("Found no dead letter", outcome.Error, StringComparison.Ordinal);
        (await _scene.RunAsync("queue redrive billing --dead-letters payments --yes -t odrers")).Fails(
            ExitCode.NotFound,
            "odrers"
        );
    }

    [Fact]
    public async Task The_copy_of_a_deleted_record_of_an_undecided_transaction_is_sent_only_on_request()
    {
        await _scene.DoAsync("queue create mailers orders");
        await _scene.DoAsync("group config set mailers share.isolation.level=read_uncommitted");
        await using var producer = live.Client.CreateProducer<string, string>(
            new() { TransactionalId = _scene.Orders }
        );
        await using var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendAsync(_scene.Orders, null, "a", ct: Ct);
        await RejectAsync(1);
        await transaction.CommitAsync(Ct);
        await live.Client.Admin.DeleteRecordsAsync(
            _scene.Orders,
            Position.AtOffsets(new Dictionary<int, long> { [0] = 1 }),
            Ct
        );

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "--unknown-outcome");
        await _scene.DoAsync("queue redrive mailers --yes --unknown-outcome");

        Assert.Equal(["a"], await ValuesAsync());
    }

    [Fact]
    public async Task Simultaneous_runs_send_each_letter_once_even_to_readers_of_aborted_records()
    {
        await WriteHostedLettersAsync(1000);

        var runs = await Task.WhenAll(
            Enumerable
                .Range(0, 3)
                .Select(_ => _scene.DoAsync("queue redrive billing --dead-letters payments --yes -o json"))
        );

        Assert.Equal(1000, (await ValuesAsync()).Count);
        Assert.Equal(1000, runs.Sum(static run => run.Items[0].GetProperty("letters").GetInt32()));
    }

    [Fact]
    public async Task Letters_of_a_topic_without_a_position_are_reported_and_kept_until_the_topic_is_named()
    {
        await QueueAsync(copies: true, "a");
        await live.Client.Admin.DeleteShareOffsetsAsync(_scene.Own("mailers"), _scene.Orders, Ct);

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "1 of 1", "no position");
        await _scene.DoAsync("queue redrive mailers --yes -t orders");

        Assert.Equal(["a", "a"], await ValuesAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_recreated_topic_gets_only_copies_and_only_on_request(bool copies)
    {
        await QueueAsync(copies, "refund");
        await _scene.DoAsync("topic delete orders --yes");
        await _scene.DoAsync("queue create mailers orders");
        await _scene.DoAsync("produce orders", "charge\n");

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "created again");
        (await _scene.RunAsync("queue redrive mailers --yes --recreated")).Expect(
            copies ? ExitCode.Success : ExitCode.Failed
        );

        Assert.Equal(copies ? ["charge", "refund"] : ["charge"], await ValuesAsync());
    }

    [Fact]
    public async Task Letters_whose_redriven_records_are_lost_are_sent_again_after_the_advised_reset()
    {
        await QueueAsync(copies: true, "refund");
        await _scene.DoAsync("queue redrive mailers --yes");
        await _scene.DoAsync("topic delete orders --yes");
        await _scene.DoAsync("queue create mailers orders");
        const string Reset = "group seek mailers.redrive -t dlq.mailers -p 0 --to start";

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Conflict, "is gone", _scene.Own(Reset));
        await _scene.DoAsync($"{Reset} --yes");
        await _scene.DoAsync("queue redrive mailers --yes --recreated");

        Assert.Contains("refund", await ValuesAsync());
    }

    [Fact]
    public async Task A_refused_letter_blocks_no_other_and_is_reported_until_it_is_discarded()
    {
        await _scene.DoAsync("queue create mailers orders");
        await _scene.DoAsync("produce orders -H raftlog-deliver-at=soon", "bad\n");
        await _scene.DoAsync("produce orders", "good\n");
        await RejectAsync(2);
        await _scene.DoAsync("queue create mailers orders --scheduling");

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "1 of 2", "malformed");
        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "1 of 1", "malformed");
        await _scene.DoAsync("queue redrive mailers --yes --discard");
        await _scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(["bad", "good", "good"], await ValuesAsync());
    }

    [Theory]
    [InlineData(CompressionCodec.None, 1)]
    [InlineData(CompressionCodec.Zstd, 3)]
    public async Task A_record_that_fits_its_topic_only_without_gzip_is_sent(CompressionCodec codec, int repetitions)
    {
        const int PartBytes = 60_000;
        const int UncompressedOverheadBytes = 72;
        var limit = PartBytes + (codec == CompressionCodec.None ? UncompressedOverheadBytes : 1000);
        await _scene.CreateAsync(_scene.Orders);
        await _scene.DoAsync($"topic config set orders max.message.bytes={limit}");
        await _scene.DoAsync("queue create mailers orders");
        await _scene.SettleAsync();
        var part = new byte[PartBytes];
        new Random(1).NextBytes(part);
        byte[] value = [.. Enumerable.Repeat(part, repetitions).SelectMany(static bytes => bytes)];
        await using var producer = live.Client.CreateProducer<byte[]?, byte[]?>(new() { Compression = codec });
        await producer.SendAsync(_scene.Orders, null, value, new() { Partition = 0 }, Ct);
        await RejectAsync(1);

        await _scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(2, (await live.Client.Admin.ListOffsetsAsync(_scene.Orders, Position.End, Ct))[0]);
    }

    [Theory]
    [InlineData("mailers", "billing")]
    [InlineData("billing", "mailers")]
    public async Task A_letter_waits_while_it_would_replace_an_unfinished_record(string lagging, string finished)
    {
        await CompactedQueueAsync("a=old", "b=other");
        await _scene.DoAsync("queue create billing orders");
        await RejectAsync(2);
        await using var producer = live.Client.CreateProducer<string, string>();
        await producer.SendAsync(_scene.Orders, "a", "new", new() { Partition = 0 }, Ct);
        await _scene.DoAsync($"group seek {finished} --to end --yes");

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "1 of 2", "is compacted");
        await _scene.DoAsync($"group seek {lagging} --to end --yes");
        await _scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(["old", "other", "new", "other", "old"], await ValuesAsync());
    }

    [Fact]
    public async Task The_letters_of_one_key_return_to_a_compacted_topic_in_the_order_of_their_records()
    {
        await CompactedQueueAsync("a=old", "a=new");
        await using (
            var consumer = live.Client.CreateShareConsumer<string, string>(
                new() { GroupId = _scene.Own("mailers"), Topics = [_scene.Orders] }
            )
        )
        {
            foreach (var job in await consumer.ReadAsync(Ct).Take(2).Reverse().ToListAsync(Ct))
            {
                Assert.True(await job.RejectAsync());
                await _scene.Shell.UntilAsync(_scene.Own("queue describe mailers"), outcome =>
                    outcome.Rows.Contains($"LAG {job.Record.Offset}")
                );
            }
        }

        _scene.Shell.IsTerminal = true;
        await _scene.DoAsync("queue redrive mailers", "y\n");

        Assert.Equal(["old", "new", "old", "new"], await ValuesAsync());
    }

    [Fact]
    public async Task A_record_that_needs_another_codec_does_not_replace_a_newer_record_of_the_same_run()
    {
        await CompactedQueueAsync();
        await _scene.DoAsync("topic config set orders max.message.bytes=61000");
        var part = new byte[60_000];
        new Random(1).NextBytes(part);
        await using var producer = live.Client.CreateProducer<string, byte[]>(
            new() { Compression = CompressionCodec.Zstd }
        );
        await producer.SendAsync(_scene.Orders, "a", [.. part, .. part], new() { Partition = 0 }, Ct);
        await producer.SendAsync(_scene.Orders, "a", [1], new() { Partition = 0 }, Ct);
        await RejectAsync(2);

        (await _scene.RunAsync("queue redrive mailers --yes")).Fails(ExitCode.Failed, "1 of 2", "is compacted");
        await _scene.DoAsync("group seek mailers --to end --yes");
        await _scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(4, (await live.Client.Admin.ListOffsetsAsync(_scene.Orders, Position.End, Ct))[0]);
    }

    [Fact]
    public async Task A_run_with_a_count_does_not_advise_discarding_the_letters_that_it_has_not_reached()
    {
        await QueueAsync(copies: true, "a");
        await live.Client.Admin.DeleteShareOffsetsAsync(_scene.Own("mailers"), _scene.Orders, Ct);

        (await _scene.RunAsync("queue redrive mailers --yes --count 1")).Fails(ExitCode.Failed, "without --count");
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Only_the_record_of_a_committed_transaction_is_sent(bool commits, bool endsBeforeLetter)
    {
        await _scene.DoAsync("queue create mailers orders");
        await _scene.DoAsync("group config set mailers share.isolation.level=read_uncommitted");
        await using var producer = live.Client.CreateProducer<string, string>(
            new() { TransactionalId = _scene.Orders }
        );
        await using var transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendAsync(_scene.Orders, null, "a", ct: Ct);
        if (!endsBeforeLetter)
            await RejectAsync(1);
        await (commits ? transaction.CommitAsync(Ct) : transaction.AbortAsync(Ct));
        await Waiting.UntilAsync(async () =>
            (await live.Client.Admin.ListOffsetsAsync(_scene.Orders, Position.End, Ct))[0] == 2
        );
        if (endsBeforeLetter)
            await RejectAsync(1);

        var outcome = await _scene.RunAsync("queue redrive mailers --yes");

        _ = commits ? outcome.Expect(ExitCode.Success) : outcome.Fails(ExitCode.Failed, "aborted");
        Assert.Equal(commits ? 2 : 1, (await ValuesAsync()).Count);
    }

    [Fact]
    public async Task A_letter_without_a_topic_id_or_a_copy_sends_its_original()
    {
        await _scene.DoAsync("queue create mailers orders");
        await _scene.DoAsync("produce orders", "a\nb\n");
        await using var producer = live.Client.CreateProducer<byte[]?, byte[]?>();
        string[] headers = [$"topic={_scene.Orders}", "partition=0", "offset=1", _scene.Own("group=mailers")];
        await producer.SendAsync(
            _scene.Own("dlq.mailers"),
            null,
            null,
            new() { Headers = HeadersOf("__dlq.errors.", headers) },
            Ct
        );

        await _scene.DoAsync("queue redrive mailers --yes");

        Assert.Equal(["a", "b", "b"], await ValuesAsync());
    }

    [Fact]
    public void Finished_letters_survive_a_commit_which_never_passes_an_unfinished_letter()
    {
        var (random, finished, expected) = (new Random(1), new FinishedLetters(), new bool[600]);
        for (var step = 0; step < 1000; step++)
        {
            var (first, count) = (random.Next(590), random.Next(6));
            expected.AsSpan(first, count).Fill(true);
            finished.Add(first, first + count);
            var (offset, metadata) = finished.ToCommit();
            finished = FinishedLetters.FromCommit(offset, metadata);

            Assert.Equal(Array.IndexOf(expected, false), offset);
            Assert.Equal(expected, Enumerable.Range(0, expected.Length).Select(i => finished.Contains(i)));
        }
    }

    /// <summary>The first case has the format of release 0.3.0. In the second, a range's end overflows.</summary>
    [Theory]
    [InlineData("Y2RcwwQA", 311L)]
    [InlineData("Y2T8DwX1AA", null)]
    [InlineData("____", null)]
    public void Finished_letters_are_read_from_earlier_releases_and_checked(string encoded, long? end)
    {
        if (end is null)
            Assert.Throws<FormatException>(() => FinishedLetters.FromCommit(10, $"redrive1:{encoded}"));
        else
            Assert.Equal(end, FinishedLetters.FromCommit(10, $"redrive1:{encoded}").End);
    }

    private static List<RecordHeader> HeadersOf(string prefix, string[] pairs) =>
        [.. pairs.Select(static pair => pair.Split('=')).Select(pair => RecordHeaders.Text(prefix + pair[0], pair[1]))];

    /// <summary>Writes letters as a hosted handler does, an hour apart. The odd letters report a timeout.</summary>
    private async Task WriteHostedLettersAsync(int count)
    {
        await _scene.CreateAsync(_scene.Orders);
        await _scene.CreateAsync(_scene.Payments);
        await live.Client.Admin.AlterGroupOffsetsAsync(
            _scene.Billing,
            new Dictionary<TopicPartition, long> { [new(_scene.Orders, 0)] = 0 },
            Ct
        );
        await using var producer = live.Client.CreateProducer<string, string>();
        for (var i = 0; i < count; i++)
        {
            string[] headers =
            [
                $"topic={_scene.Orders}",
                "partition=0",
                $"offset={i}",
                $"group={_scene.Billing}",
                i % 2 == 1 ? "exception=System.TimeoutException" : "message=invalid",
            ];
            var time = DateTimeOffset.UtcNow.AddHours(Math.Min(0, i - 4));
            await producer.EnqueueAsync(
                _scene.Payments,
                null,
                $"{i}",
                new() { Headers = HeadersOf("raftlog-dlq-", headers), Timestamp = time },
                Ct
            );
        }

        await producer.FlushAsync(Ct);
    }

    [Fact]
    public async Task Unsetting_the_dead_letter_topic_counts_the_jobs_that_it_discards()
    {
        await QueueAsync(copies: true, "first");
        await _scene.DoAsync("topic config set dlq.mailers errors.deadletterqueue.group.enable=false --yes");
        await _scene.SettleAsync();
        await _scene.DoAsync("produce orders", "second\n");
        await RejectAsync(1);

        await Waiting.UntilAsync(async () =>
            (
                await _scene.DoAsync("group config unset mailers errors.deadletterqueue.topic.name --dry-run")
            ).Out.Contains("discard 1 failed job", StringComparison.Ordinal)
        );
        (await _scene.RunAsync("group config unset mailers errors.deadletterqueue.topic.name")).Fails(
            ExitCode.UsageError,
            "--yes"
        );
    }

    [Fact]
    public async Task A_letter_stays_until_the_ACLs_allow_the_check_of_its_compacted_topic()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var owner = new RedriveTests(own);
        var scene = owner._scene;
        await owner.CompactedQueueAsync("a=old");
        await owner.RejectAsync(1);
        await scene.DoAsync("queue create billing orders");
        await owner.SendAsync("a=new");
        await scene.DoAsync("group seek mailers -t orders --to end --yes");
        var alice = await owner.OperatorWithoutReadAsync();
        var redrive = scene.Own("queue redrive mailers --yes");

        (await alice.RunAsync(redrive)).Fails(ExitCode.Failed, "you need Read on the topic");
        await scene.DoAsync("acl add --user alice --operation read --topic orders");
        (await alice.RunAsync(redrive)).Fails(ExitCode.Failed, "you need Describe on the cluster");
        await scene.DoAsync("acl add --user alice --operation describe --cluster");
        (await alice.RunAsync(redrive)).Fails(ExitCode.Failed, "on all share groups");
        await scene.DoAsync("acl add --user alice --operation describe --group billing");
        (await alice.RunAsync(redrive)).Fails(ExitCode.Failed, "which may be unfinished");
        await scene.DoAsync("group seek billing -t orders --to end --yes");
        await alice.DoAsync(redrive);

        Assert.Equal(["old", "new", "old"], await owner.ValuesAsync());
    }

    [Fact]
    public async Task Write_suffices_for_a_topic_that_is_not_compacted_but_not_for_the_check_of_the_last_run()
    {
        await using var own = await LiveCluster.StartAsync(1);
        var owner = new RedriveTests(own);
        await owner._scene.DoAsync("queue create mailers orders");
        await owner.SendAsync("a=old");
        await owner.RejectAsync(1);
        await owner.SendAsync("a=new");
        var alice = await owner.OperatorWithoutReadAsync();
        var redrive = owner._scene.Own("queue redrive mailers --yes");

        var (first, second) = (await alice.DoAsync(redrive), await alice.DoAsync(redrive));

        Assert.Equal(["old", "new", "old"], await owner.ValuesAsync());
        Assert.DoesNotContain("Warning", first.Error, StringComparison.Ordinal);
        Assert.Contains("without Read on topic", second.Error, StringComparison.Ordinal);
    }

    private async Task<Shell> OperatorWithoutReadAsync()
    {
        var alice = await OperatorScenario.AliceAsync(_scene);
        foreach (var resource in (string[])["--topic dlq.mailers", "--group mailers", "--group mailers.redrive"])
            await _scene.DoAsync($"acl add --user alice --operation all {resource}");
        await _scene.DoAsync("acl add --user alice --operation write --topic orders");
        return alice;
    }

    private async Task QueueAsync(bool copies, string value)
    {
        await _scene.DoAsync("queue create mailers orders");
        await _scene.DoAsync($"group config set mailers errors.deadletterqueue.copy.record.enable={copies}");
        await _scene.DoAsync("produce orders", value + "\n");
        await RejectAsync(1);
    }

    private async Task CompactedQueueAsync(params string[] records)
    {
        await _scene.CreateAsync(_scene.Orders);
        await _scene.DoAsync("topic config set orders cleanup.policy=compact min.compaction.lag.ms=3600000 --yes");
        await _scene.DoAsync("queue create mailers orders");
        await _scene.SettleAsync();
        await SendAsync(records);
    }

    private async Task SendAsync(params string[] records)
    {
        await using var producer = live.Client.CreateProducer<string, string>();
        foreach (var pair in records.Select(static record => record.Split('=')))
            await producer.SendAsync(_scene.Orders, pair[0], pair[1], new() { Partition = 0 }, Ct);
    }

    private async Task RejectAsync(int count)
    {
        await using var consumer = live.Client.CreateShareConsumer<byte[], byte[]>(
            new() { GroupId = _scene.Own("mailers"), Topics = [_scene.Orders] }
        );
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeout.CancelAfter(RunningCommand.WaitTimeout);
        await foreach (var job in consumer.ReadAsync(timeout.Token).Take(count))
            Assert.True(await job.RejectAsync());
        await Waiting.UntilAsync(async () =>
            (await live.Client.Admin.ListOffsetsAsync(_scene.Own("dlq.mailers"), Position.End, Ct))[0] == count
        );
    }

    /// <summary>Returns all values of the source topic, and checks that no record has a letter's headers.</summary>
    private async Task<List<string?>> ValuesAsync()
    {
        await using var reader = live.Client.CreateReader<string, string>(
            _scene.Orders,
            new() { Isolation = Isolation.ReadUncommitted }
        );
        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.DoesNotContain(records.SelectMany(static r => r.Headers), static h =>
            h.Key.Contains("dlq", StringComparison.Ordinal)
        );
        return records.ConvertAll(static record => record.Value);
    }
}
