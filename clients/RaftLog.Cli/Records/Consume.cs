using System.Text.RegularExpressions;
using System.Threading.Channels;
using RaftLog.Cli.Queues;
using RaftLog.Cli.Schemas;
using RaftLog.Cli.Topics;
using RaftLog.Cli.Transactions;

namespace RaftLog.Cli.Records;

/// <summary><c>raftlog consume</c></summary>
internal sealed class Consume : Verb
{
    private const string FormatHelp =
        @"A template such as '%k\t%v\n', with %t topic, %p partition, %o offset, %k key, %v value, %h headers, %d timestamp, %T timestamp in epoch milliseconds, %K key size, %V value size. %k and %v may be followed by {hex} or {base64}. Default: '%v\n'.";

    /// <summary>The capacity of the queue between the topic readers and the printer.</summary>
    private const int RecordsAheadMax = 1024;

    private readonly TopicSelection _selection = new("The topics.");
    private readonly Option<string?> _group = Values.Text(
        "--group",
        "GROUP",
        "Join this consumer group, resume from its committed offsets, and commit the printed records.",
        "-g"
    );
    private readonly Option<PositionSpec?> _from = PositionSpec.Option(
        "--from",
        $"The start position: {PositionSpec.Help} Default: start. With --group, applies only to partitions without a committed offset."
    );
    private readonly Option<PositionSpec?> _until = PositionSpec.Option(
        "--until",
        "The end position (exclusive), in the same format as --from. Default: wait for new records until Ctrl-C."
    );
    private readonly Option<bool> _fromBeginning = new("--from-beginning")
    {
        Description = "The same as --from start.",
        Hidden = true,
    };
    private readonly Option<int?> _count = Values.Number(
        "--count",
        "Stop after N records.",
        1,
        int.MaxValue,
        "-n",
        "--max-messages",
        "--num"
    );
    private readonly Option<int[]> _partitions = Partitions.Option("Read only this partition.");
    private readonly Option<Regex?> _grep = Values.Of<Regex?>(
        "--grep",
        "REGEX",
        "Print only records whose key or value matches. JSON also matches with its escapes resolved, and with a space after each colon and comma.",
        ParsePattern
    );
    private readonly Option<bool> _ignoreCase = new("--ignore-case", "-i")
    {
        Description = "Ignore letter case in --grep.",
    };
    private readonly Option<FieldFilter?> _where = Values.Of<FieldFilter?>(
        "--where",
        "CONDITION",
        $"Print only records whose JSON value meets {FieldFilter.Syntax}.",
        FieldFilter.Parse
    );
    private readonly Option<RecordTemplate?> _format = Values.Of<RecordTemplate?>(
        "--format",
        "TEMPLATE",
        FormatHelp,
        static text => RecordTemplate.Parse(text, RecordPrinter.Fields),
        "-f"
    );
    private readonly Option<bool> _noDecode = new("--no-decode")
    {
        Description = "Print the stored bytes of records that have a registered schema, instead of JSON.",
    };
    private readonly Option<Isolation> _isolation = Values.Choice<Isolation>(
        "--isolation",
        "The isolation level. Default: read-committed."
    );

    public Consume()
        : base(
            "consume",
            "Consume and print records.\nRecords are ordered within each partition. Use -o wide to show all record fields, or -o jsonl for scripts.",
            "raftlog consume orders --until end",
            "raftlog consume orders --from -1 --until end -o wide",
            @"raftlog consume orders --grep 'order [0-2]' -n 3 -f '%p@%o %k %v\n'",
            "raftlog consume orders -g billing --until end",
            @"raftlog consume --regex 'orders.*' -n 3 -f '%t %V %v{hex}\n'"
        )
    {
        Add(_selection.Topics, NameKind.Topic);
        Add(_selection.Regex);
        Add(_group, NameKind.Group);
        Add(_from);
        Add(_fromBeginning);
        Add(_until);
        Add(_count);
        Add(_partitions);
        Add(_grep);
        Add(_ignoreCase);
        Add(_where);
        Add(_format);
        Add(_noDecode);
        Add(_isolation);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (group, from) = (run.Get(_group), run.Get(_from) ?? PositionSpec.Start);
        if (run.Has(_format) && !run.Output.IsHumanReadable)
            throw run.UsageError("--format cannot be combined with --output json, jsonl or yaml.");
        if (run.Get(_fromBeginning) && from != PositionSpec.Start)
            throw run.UsageError("--from-beginning cannot be combined with --from.");
        if (group is not null && run.Has(_partitions))
            throw run.UsageError(
                "--partition cannot be combined with --group, because the group assigns the partitions."
            );
        if (group is not null && (run.Has(_grep) || run.Has(_where)) && !run.IsDryRun)
            throw run.UsageError(
                $"{(run.Has(_grep) ? "--grep" : "--where")} with --group would commit records that were not printed. To search the group's unread records, add --dry-run."
            );
        if (group is not null && from.Position is null)
            throw run.UsageError(
                "With --group, --from must be start, end or a time. To set specific offsets: raftlog group seek"
            );

        string[] topics = [.. (await _selection.DescribeAsync(run)).Select(static topic => topic.Name)];
        var client = await run.ConnectAsync();
        if (group is not null)
            await ShareGroups.RejectAsync(run, client.Admin, group);
        using var decoder = new RecordDecoder(run, isEnabled: !run.Get(_noDecode), withDefaults: run.Has(_where));
        var pattern = run.Get(_grep);
        if (pattern is not null && run.Get(_ignoreCase))
            pattern = new Regex($"{pattern}", pattern.Options | RegexOptions.IgnoreCase);
        var printer = new RecordPrinter(run, run.Get(_format), pattern, run.Get(_count) ?? long.MaxValue)
        {
            Decoder = decoder,
            Where = run.Get(_where),
        };
        run.Output.Begin("RecordList");
        // Position is not null when a group is given: the options were validated above.
        if (group is not null && !run.IsDryRun)
            await ReadInGroupAsync(run, client, group, topics, from.Position!, printer);
        else
            await ReadWithoutGroupAsync(run, client, topics, printer);
    }

    private static Regex ParsePattern(string text)
    {
        try
        {
            // NonBacktracking guarantees linear matching time for any record.
            return new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException(
                $"a regular expression without backreferences and lookarounds ({e.Message.TrimEnd('.')})",
                e
            );
        }
    }

    private async Task ReadInGroupAsync(
        Invocation run,
        RaftLogClient client,
        string group,
        string[] topics,
        Position start,
        RecordPrinter printer
    )
    {
        var options = run.ClientSettings.Apply(
            new ConsumerOptions<byte[], byte[]>
            {
                GroupId = group,
                Topics = topics,
                StartAt = start,
                AckMode = AckMode.Explicit,
                Isolation = run.Get(_isolation),
            }
        );
        var end = run.Get(_until) is { } until
            ? await GroupEndOffsets.ResolveAsync(client, options, until, run.Token)
            : null;
        var blocked = await Task.WhenAll(
            topics.Select(topic => FindBlockedPartitionsAsync(run, client, topic, run.Token))
        );
        await using var consumer = client.CreateConsumer(options);
        await new GroupConsumption(run, consumer, printer, end).RunAsync();
        if (!printer.IsLimitReached)
            ReportBlocked(run, blocked);
    }

    private static void ReportBlocked(Invocation run, TransactionBlockedPartitions?[] byTopic) =>
        run.Terminal.WriteLines(
            byTopic
                .OfType<TransactionBlockedPartitions>()
                .Select(blocked =>
                    $"The output is incomplete. {blocked.Message} See: {run.WithConnectionFlags(blocked.Command)}"
                )
        );

    private async Task ReadWithoutGroupAsync(
        Invocation run,
        RaftLogClient client,
        string[] topics,
        RecordPrinter printer
    )
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        var records = Channel.CreateBounded<ConsumedRecord<byte[], byte[]>>(
            new BoundedChannelOptions(RecordsAheadMax) { SingleReader = true }
        );
        var blockedByTopic = new TransactionBlockedPartitions?[topics.Length];
        var reading = ReadAllAsync();
        try
        {
            while (!printer.IsLimitReached && await records.Reader.WaitToReadAsync(run.Token))
            {
                while (!printer.IsLimitReached && records.Reader.TryRead(out var record))
                    await printer.PrintAsync(record);
                run.Output.Flush();
            }
        }
        finally
        {
            await cancellation.CancelAsync();
            await reading;
        }

        if (!printer.IsLimitReached)
            ReportBlocked(run, blockedByTopic);

        async Task ReadAllAsync()
        {
            await Task.WhenAll(topics.Select(ReadTopicAsync));
            records.Writer.TryComplete();
        }

        async Task ReadTopicAsync(string topic, int index)
        {
            try
            {
                var (from, until) = await RangeOfAsync(run, client.Admin, topic, cancellation.Token);
                blockedByTopic[index] = await FindBlockedPartitionsAsync(run, client, topic, cancellation.Token);
                await using var reader = client.CreateReader(
                    topic,
                    run.ClientSettings.Apply(new ReaderOptions<byte[], byte[]> { Isolation = run.Get(_isolation) })
                );
                await foreach (var record in reader.ReadAsync(from, until, cancellation.Token))
                    await records.Writer.WriteAsync(record, cancellation.Token);
            }
            catch (Exception e)
            {
                // The printing loop rethrows the exception after printing the earlier records.
                records.Writer.TryComplete(e);
            }
        }
    }

    private async Task<(Position From, Position? Until)> RangeOfAsync(
        Invocation run,
        AdminClient admin,
        string topic,
        CancellationToken ct
    )
    {
        var from = await (run.Get(_from) ?? PositionSpec.Start).ToPositionAsync(admin, topic, run.Get(_partitions), ct);

        // A dry run shows what the group would read without joining it. If retention has deleted the record at a
        // committed offset, start at the log start offset.
        if (run.Get(_group) is { } group)
        {
            var starts = await PositionSpec.Start.ResolveOffsetsAsync(admin, topic, ct);
            var committed = (await admin.ListGroupOffsetsAsync(group, ct)).Where(o => o.Key.Topic == topic);
            from = Position.AtOffsets(
                committed.ToDictionary(
                    static o => o.Key.Partition,
                    o => Math.Max(o.Value, starts.GetValueOrDefault(o.Key.Partition))
                ),
                from
            );
        }

        return (from, run.Get(_until) is { } until ? await EndOfAsync(run, admin, topic, until, ct) : null);
    }

    /// <summary>Resolves the position as the reader would, but only in the selected partitions.</summary>
    private async Task<Position> EndOfAsync(
        Invocation run,
        AdminClient admin,
        string topic,
        PositionSpec until,
        CancellationToken ct
    ) =>
        (until.Position, run.Get(_partitions)) is ({ } position, [_, ..] partitions)
            ? Position.AtOffsets(
                await Partitions.FindOffsetsAsync(admin, topic, partitions, position, run.Get(_isolation), ct)
            )
            : await until.ToPositionAsync(admin, topic, run.Get(_partitions), ct);

    /// <summary>
    /// Finds an open transaction that cuts the output short. A read_committed reader caps an end or time position at
    /// the last stable offset, but waits for an explicit offset.
    /// </summary>
    private async Task<TransactionBlockedPartitions?> FindBlockedPartitionsAsync(
        Invocation run,
        RaftLogClient client,
        string topic,
        CancellationToken ct
    ) =>
        run.Get(_until) is { Position: not null } until && run.Get(_isolation) == Isolation.ReadCommitted
            ? await TransactionBlockedPartitions.FindAsync(
                client,
                topic,
                await until.ResolveOffsetsAsync(client.Admin, topic, run.Get(_partitions), ct),
                ct
            )
            : null;
}
