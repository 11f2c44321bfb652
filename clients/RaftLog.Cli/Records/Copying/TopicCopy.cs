using RaftLog.Cli.Topics;
using RaftLog.Records;

namespace RaftLog.Cli.Records.Copying;

/// <summary><c>raftlog topic copy</c></summary>
internal sealed class TopicCopy : Verb
{
    private const int BatchBytesMax = 1_000_000;
    private const int RequestBytesMax = 1 << 20;

    /// <summary>
    /// The share of <c>max.message.bytes</c> that a batch may fill. Compression can enlarge random data.
    /// </summary>
    private const double BatchFill = 0.9;

    private readonly Argument<string> _source = Values.NameArgument("source", "The topic to read.");
    private readonly Argument<string> _target = Values.NameArgument("target", "The topic to append to. It must exist.");
    private readonly Option<PositionSpec?> _from = PositionSpec.Option(
        "--from",
        $"The start position: {PositionSpec.Help} Default: start."
    );
    private readonly Option<PositionSpec?> _until = PositionSpec.Option(
        "--until",
        "The end position (exclusive), in the same format as --from. Default: the current end."
    );
    private readonly Option<string?> _toProfile = Values.Text(
        "--to-profile",
        "NAME",
        "The profile of the target cluster. Default: the source cluster."
    );
    private readonly Option<CompressionCodec> _compression = Values.Choice<CompressionCodec>(
        "--compression",
        "The compression codec. Default: each record's codec in the source.",
        "-z"
    );
    private readonly Option<bool> _ignoreConfigs = new("--ignore-configs")
    {
        Description = "Copy although the target's configs would delete or change records.",
    };
    private readonly Option<bool> _skipGaps = new("--skip-gaps")
    {
        Description = "Continue if the source deletes records before they are copied.",
    };
    private readonly Option<string?> _checkpoint = Values.Text(
        "--checkpoint",
        "FILE",
        "The file that keeps the progress. Default: a file in the user's state folder."
    );

    public TopicCopy()
        : base(
            "copy",
            "Copy committed records to another topic, with their keys, headers and timestamps.\nRecords keep their partition if both topics have the same partition count. Otherwise they are partitioned by key.\nRepeating the command continues the copy without duplicates. A completed copy starts anew if --from is start, @0, a time or relative.",
            "raftlog topic copy orders payments",
            "raftlog topic copy orders payments --from -100 --compression zstd"
        )
    {
        Add(_source, NameKind.Topic);
        Add(_target, NameKind.Topic);
        Add(_from);
        Add(_until);
        Add(_toProfile, NameKind.Profile);
        Add(_compression);
        Add(_ignoreConfigs);
        Add(_skipGaps);
        Add(_checkpoint);
    }

    internal override async Task RunAsync(Invocation run)
    {
        await using var other = run.Get(_toProfile) is { } profile
            ? new Connection(run, ConnectionSettings.FromProfile(run, profile), run.Connection.Settings)
            : null;
        var from = await run.ConnectAsync();
        var to = other is null ? from : await other.ClientAsync();
        var source = new CopySide(from, await from.Admin.DescribeTopicAsync(run.Get(_source), run.Token));
        var target = new CopySide(to, await DescribeTargetAsync(run, to));
        if (source.Identity == target.Identity)
            throw run.UsageError("SOURCE and TARGET are the same topic.");
        using var schemaIds = other is null ? null : new SchemaIdCheck(run, other, source.Name);
        await RunAsync(run, source, target, schemaIds);
    }

    private async Task RunAsync(Invocation run, CopySide source, CopySide target, SchemaIdCheck? schemaIds)
    {
        var identity = $"{source.Identity} to {target.Identity} from {run.TextOf(_from) ?? "the start"}";
        var path = run.Get(_checkpoint) is { } given
            ? run.CliEnvironment.FullPath(given)
            : CheckpointFile.DefaultPath(run.CliEnvironment, identity);
        using var file = run.IsDryRun ? null : OpenCheckpoint(run, path);
        using var log = new CopySource(
            source.Client,
            source.Name,
            run.ClientSettings.Apply(new ReaderOptions<byte[], byte[]>())
        );
        var settings = run.ClientSettings.Apply(
            new ProducerOptions<byte[], byte[]> { Compression = run.Get(_compression) }
        );
        var partitions = target.Topic.Partitions.Count;
        var layout = new CopyLayout(
            partitions,
            partitions == source.Topic.Partitions.Count ? null : settings.Partitioner
        );
        var checkpoint = await new ResumeCheck(run, log, source, target, path).ConfirmAsync(
            CheckpointFile.Read(path, identity),
            layout,
            run.Get(_skipGaps)
        );
        var startedAt = DateTimeOffset.UtcNow;
        var preflight = new CopyPreflight(run, source, target);
        var (next, ends) = await preflight.FindRangesAsync(run.Get(_from), run.Get(_until), checkpoint);
        if (checkpoint is null)
            await CheckEarlierRecordsAsync(run, preflight, next, ends);
        var configs = await preflight.CompareConfigsAsync(next, ends, run.Get(_ignoreConfigs));
        if (run.IsDryRun)
        {
            PrintPlan(run, source, target, ends.Sum(end => Math.Max(0, end.Value - next[end.Key])));
            return;
        }

        var written = new WrittenRecords(target.Name);
        var progress = new CopyCheckpoint(
            identity,
            layout,
            next,
            [],
            checkpoint?.LastBatches ?? [],
            startedAt,
            checkpoint?.Round
        );
        var writer = new CopyTarget(target.Client, target.Name, source.Name, written)
        {
            TopicId = target.Topic.Id,
            RequestBytesMax = settings.RequestBytesMax ?? RequestBytesMax,
        };
        var copy = new CopyRun(run, log, writer, file, progress)
        {
            Codec =
                run.Has(_compression) || settings.Compression != CompressionCodec.None ? settings.Compression : null,
            BatchBytesMax = (int)Math.Min(BatchBytesMax, (configs?.TargetBatchBytesMax ?? BatchBytesMax) * BatchFill),
            Retention = run.Get(_ignoreConfigs) ? null : configs?.ShorterRetention,
            SkipsGaps = run.Get(_skipGaps),
            SchemaIds = schemaIds,
            Progress = written.Progress,
        };
        await CopyAsync(run, copy, next, ends, written, canResume: file is not null);

        // A position such as -1h means other records next time.
        if (run.Get(_from) is { IsAbsolute: false })
            file?.Delete();
    }

    private static void PrintPlan(Invocation run, CopySide source, CopySide target, long recordsMax) =>
        WrittenRecords.PrintPlanned(
            run,
            target.Name,
            recordsMax,
            $"Would copy up to {DisplayFormat.Count(recordsMax, "record")} from topic {source.Name} to topic {target.Name}."
        );

    /// <summary>Prints the result even if the copy fails.</summary>
    private static async Task CopyAsync(
        Invocation run,
        CopyRun copy,
        Dictionary<int, long> next,
        Dictionary<int, long> ends,
        WrittenRecords written,
        bool canResume
    )
    {
        var starts = new Dictionary<int, long>(next);
        var copying = copy.RunAsync(ends);
        await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        written.Print(run, copying.IsCompletedSuccessfully, row =>
        {
            row.Add("copied", TableOf(starts.Select(start => (start.Key, start.Value, next[start.Key]))));
            row.Add("gaps", TableOf(copy.Gaps));
            row.Add(
                "schemaProblems",
                Cell.Table(
                    (copy.SchemaIds?.Problems ?? []).Select(static each => new Row
                    {
                        { "schemaId", each.Key.ToString() },
                        { "code", each.Value },
                    })
                )
            );
        });
        if (!copying.IsCompletedSuccessfully && copying.Exception?.InnerException is not CliException && canResume)
            run.Terminal.WriteLines("The copy is incomplete. Repeating the command continues it without duplicates.");
        await copying;
    }

    private static Cell TableOf(IEnumerable<(int Partition, long From, long End)> ranges) =>
        Cell.Table(
            ranges
                .Order()
                .Select(static range => new Row
                {
                    { "partition", range.Partition },
                    { "fromOffset", range.From },
                    { "endOffset", range.End },
                })
        );

    /// <returns>Null if the default folder is not writable, as in some containers.</returns>
    private CheckpointFile? OpenCheckpoint(Invocation run, string path)
    {
        try
        {
            return CheckpointFile.Open(path);
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException && !run.Has(_checkpoint) && !File.Exists(path))
        {
            run.Terminal.WriteLines(
                $"Warning: an interrupted copy cannot be continued, because its checkpoint cannot be saved. Use {_checkpoint.Name}. {e.Message}"
            );
            return null;
        }
    }

    /// <summary>On failure, the suggested command points to the target's cluster.</summary>
    private async Task<TopicDescription> DescribeTargetAsync(Invocation run, RaftLogClient client)
    {
        try
        {
            return await client.Admin.DescribeTopicAsync(run.Get(_target), run.Token);
        }
        catch (RaftLogException e) when (run.Get(_toProfile) is { } profile)
        {
            throw SuggestedCommands.InsertFlags([run.Root.Connection.Profile.Name, profile], Failures.Translate(e));
        }
    }

    /// <summary>Checks a first copy against the records that the target already has.</summary>
    private async Task CheckEarlierRecordsAsync(
        Invocation run,
        CopyPreflight preflight,
        Dictionary<int, long> next,
        Dictionary<int, long> ends
    )
    {
        if (run.Has(_from) && !run.Get(_skipGaps))
            await preflight.RequireTombstonesAsync(next);
        if (run.Get(_from) is not { IsAbsolute: true } start)
            await preflight.WarnOfEarlierKeysAsync();
        else if (!run.Get(_ignoreConfigs))
            await preflight.CheckOwnRecordsAsync(start, ends);
    }
}
