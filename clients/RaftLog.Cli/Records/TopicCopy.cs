using RaftLog.Cli.Topics;
using RaftLog.Cli.Transactions;
using RaftLog.Records;

namespace RaftLog.Cli.Records;

/// <summary><c>raftlog topic copy</c></summary>
internal sealed class TopicCopy : Verb
{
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
    private readonly Option<CompressionCodec> _compression = RecordSink.CompressionOption();

    public TopicCopy()
        : base(
            "copy",
            "Copy committed records to another topic, with their keys, headers and timestamps.\nRecords keep their partition if both topics have the same partition count. Otherwise they are partitioned by key.",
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
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (source, target) = (run.Get(_source), run.Get(_target));
        await using var other = run.Get(_toProfile) is { } profile
            ? new Connection(run, ConnectionSettings.FromProfile(run, profile), run.Connection.Settings)
            : null;
        var from = await run.ConnectAsync();
        var to = other is null ? from : await other.ClientAsync();
        if (source == target && from.ClusterId == to.ClusterId)
            throw run.UsageError("SOURCE and TARGET are the same topic.");
        var start = run.Get(_from) ?? PositionSpec.Start;
        var starts = await start.ResolveOffsetsAsync(from.Admin, source, run.Token);
        var ends = await (run.Get(_until) ?? PositionSpec.End).ResolveOffsetsAsync(from.Admin, source, run.Token);
        var keepsPartitions = await CountPartitionsAsync(run, to, target) == ends.Count;
        var wanted = ends.Where(end => end.Value > starts.GetValueOrDefault(end.Key)).ToDictionary();
        if (await TransactionBlockedPartitions.FindAfterWaitingAsync(from, source, wanted, run.Token) is { } blocked)
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                blocked.Message,
                $"Wait for the transaction to complete, or use --until to stop before it. List the open transactions: {blocked.Command}"
            );
        if (run.IsDryRun)
        {
            var recordsMax = wanted.Sum(end => end.Value - starts.GetValueOrDefault(end.Key));
            run.Output.ItemWithMessage(
                "RecordsWritten",
                RecordSink.Planned(target, recordsMax),
                $"Would copy up to {DisplayFormat.Count(recordsMax, "record")} from topic {source} to topic {target}."
            );
            return;
        }

        // Pass the offsets checked above: the reader would cap an end or time position at the last stable offset. The
        // start stays Earliest, so that the reader skips records that retention deletes during the copy.
        await using var reader = from.CreateReader(
            source,
            run.ClientSettings.Apply(new ReaderOptions<byte[], byte[]>())
        );
        var first = start == PositionSpec.Start ? Position.Earliest : Position.AtOffsets(starts);
        var records = reader
            .ReadAsync(first, Position.AtOffsets(ends), run.Token)
            .Select(record => new OutgoingRecord(record.Key, record.Value)
            {
                Partition = keepsPartitions ? record.Partition : null,
                Timestamp = record.Timestamp,
                Headers = record.Headers,
            });
        await RecordSink.WriteAsync(run, to, target, run.Get(_compression), records);
    }

    /// <summary>
    /// Returns the target's partition count. On failure, the suggested command points to the target's cluster.
    /// </summary>
    private async Task<int> CountPartitionsAsync(Invocation run, RaftLogClient client, string target)
    {
        try
        {
            return (await client.Admin.DescribeTopicAsync(target, run.Token)).Partitions.Count;
        }
        catch (RaftLogException e) when (run.Get(_toProfile) is { } profile)
        {
            throw SuggestedCommands.InsertFlags([run.Root.Connection.Profile.Name, profile], Failures.Translate(e));
        }
    }
}
