using RaftLog.Cli.Topics;
using RaftLog.Client.Reading;
using RaftLog.Records;

namespace RaftLog.Cli.Records.Copying;

/// <summary>
/// Copies offset ranges in rounds. Each round is announced in the checkpoint before it is written, so that a later
/// command can find out how far it got.
/// </summary>
/// <param name="source">The topic to read.</param>
/// <param name="target">The topic to write.</param>
/// <param name="file">The checkpoint; null if none can be kept.</param>
/// <param name="progress">The start of the run, which advances its dictionaries.</param>
internal sealed class CopyRun(
    Invocation run,
    CopySource source,
    CopyTarget target,
    CheckpointFile? file,
    CopyCheckpoint progress
)
{
    private const int RoundBytes = 16 << 20;

    /// <summary>The codec to write; null to keep each batch's.</summary>
    internal required CompressionCodec? Codec { get; init; }

    internal required int BatchBytesMax { get; init; }

    /// <summary>Null if records of any age may be copied.</summary>
    internal required TimeSpan? Retention { get; init; }

    internal required bool SkipsGaps { get; init; }

    /// <inheritdoc cref="BatchRebuilder.SchemaIds"/>
    internal required SchemaIdCheck? SchemaIds { get; init; }

    internal required Func<string> Progress { get; init; }

    /// <summary>The offsets that the source had deleted before they were copied.</summary>
    internal List<(int Partition, long From, long End)> Gaps { get; } = [];

    private CopyLayout Layout => progress.Layout;

    private Dictionary<int, long> Next => progress.Next;

    /// <exception cref="CliException">
    /// The source lacks offsets, or the interrupted round cannot be completed exactly.
    /// </exception>
    /// <exception cref="RaftLogException">A request failed.</exception>
    internal async Task RunAsync(Dictionary<int, long> ends)
    {
        var interrupted = progress.Round;
        if (
            interrupted is not null
            && interrupted.Ends.Any(end => end.Value > ends.GetValueOrDefault(end.Key) && end.Value > Next[end.Key])
        )
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                $"The earlier copy stopped within {Describe(interrupted)}, which reach beyond --until.",
                "Repeat the command with a later --until, or without it."
            );
        if (interrupted is not null)
            await CompleteAsync(interrupted);
        await target.BeginAsync(run.Token);
        while (!await TryCopyAsync(ends))
            await FindGapsAsync(ends);
        Save(round: null);
    }

    /// <returns>False if the source lacks an offset.</returns>
    private async Task<bool> TryCopyAsync(Dictionary<int, long> ends)
    {
        try
        {
            await foreach (var round in source.ReadAsync(new(Next), ends, RoundBytes, run.Token))
            {
                var (rebuilder, batches) = await RebuildAsync(round.Batches, Layout, skipped: []);
                RequireRetained(rebuilder);
                Save(target.Announce(round.Ends, rebuilder.Records, Layout, batches.Keys));
                await WriteAsync(batches);
                Advance(round.Ends);
                foreach (var batch in round.Batches)
                {
                    if (SourceBatch.Of(batch.Bytes.Span) is { } whole)
                        progress.LastBatches[batch.Partition] = whole;
                }

                run.Terminal.Progress(Progress);
            }

            return true;
        }
        catch (RaftLogException e) when (e is { ErrorCode: ErrorCode.OffsetOutOfRange, Problem.Remedy: null })
        {
            Save(round: null);
            return false;
        }
    }

    private async Task<(BatchRebuilder Rebuilder, Dictionary<int, Queue<TargetBatch>> Batches)> RebuildAsync(
        IEnumerable<FetchedBatch> fetched,
        CopyLayout layout,
        Dictionary<int, long> skipped
    )
    {
        var rebuilder = new BatchRebuilder(source.Topic, layout, Codec, BatchBytesMax, skipped)
        {
            SchemaIds = SchemaIds,
        };
        var batches = rebuilder.Rebuild(fetched);
        if (SchemaIds is not null)
            await SchemaIds.ReportAsync();
        return (rebuilder, batches);
    }

    private async Task WriteAsync(Dictionary<int, Queue<TargetBatch>> batches)
    {
        try
        {
            await target.WriteAsync(batches, run.Token);
        }
        // Only then are the written records a range of each source partition.
        catch (RaftLogException) when (!target.IsInDoubt && Layout.Partitioner is null)
        {
            Advance(target.AcknowledgedEnds.Where(end => end.Value > Next[end.Key]).ToDictionary());
            Save(round: null);
            throw;
        }
    }

    private async Task CompleteAsync(PendingRound round)
    {
        try
        {
            var present = await target.ResumeAsync(round, run.Token);
            var hasBegun = present.Values.Any(static count => count > 0);
            var read = await source.ReadAsync(Next, round.Ends, long.MaxValue, run.Token).ToListAsync(run.Token);
            var (rebuilder, batches) = await RebuildAsync(
                read.SelectMany(static each => each.Batches),
                round.Layout,
                present
            );
            if (hasBegun && rebuilder.Records != round.Records)
                throw CannotResume("the source's compaction has removed some of them");
            await target.WriteAsync(batches, run.Token);
            Advance(round.Ends);
            Save(round: null);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            throw CannotResume("the source or the target has deleted some of them");
        }

        CliException CannotResume(string reason) =>
            new(
                ExitCode.Conflict,
                "The earlier copy cannot be continued exactly.",
                $"It stopped within {Describe(round)}, and {reason} since.",
                "Delete the target and create it again, or accept duplicates and copy from a position of your choice with --from."
            );
    }

    private async Task FindGapsAsync(Dictionary<int, long> ends)
    {
        var logs = await Partitions.ReadRangesAsync(source.Client.Admin, source.Topic, run.Token);
        var gaps = ends.Select(end =>
                (Partition: end.Key, From: Next[end.Key], End: Math.Min(end.Value, logs[end.Key].Start))
            )
            .Where(static gap => gap.From < gap.End)
            .ToList();
        if (gaps.Count == 0)
            throw new CliException(
                ExitCode.Failed,
                "The copy has stopped.",
                $"Topic {source.Topic} was truncated during the copy.",
                "Check the source cluster for data loss."
            );
        Gaps.AddRange(gaps);
        var reason = $"The source deleted {Describe(gaps)} before they were copied.";
        if (!SkipsGaps)
            throw new CliException(
                ExitCode.Failed,
                "The copy has stopped at a gap.",
                reason,
                "Raise the source's retention, and repeat the command with --skip-gaps to copy the rest."
            );
        run.Terminal.WriteLines($"Warning: skipping a gap. {reason}");
        Advance(gaps.ToDictionary(static gap => gap.Partition, static gap => gap.End));
    }

    /// <summary>The check before the copy finds only the old records at the start of a partition.</summary>
    private void RequireRetained(BatchRebuilder rebuilder)
    {
        if (
            rebuilder.Oldest is var (timestampMs, partition, offset)
            && DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - timestampMs > Retention?.TotalMilliseconds
        )
            throw new CliException(
                ExitCode.Conflict,
                "The copy has stopped.",
                $"Offset {offset} of {source.Topic}-{partition} is older than the target's retention.ms, so retention may delete it at once.",
                "Change the target's configs with 'raftlog topic config set', or add --ignore-configs."
            );
    }

    private void Save(PendingRound? round) => file?.Write(progress with { TargetEnds = target.Ends, Round = round });

    private void Advance(Dictionary<int, long> ends)
    {
        foreach (var (partition, end) in ends)
            Next[partition] = end;
    }

    private string Describe(PendingRound round) =>
        Describe(round.Ends.Select(end => (end.Key, Next[end.Key], end.Value)));

    private string Describe(IEnumerable<(int Partition, long From, long End)> ranges) =>
        Phrases.List(
            ranges.Select(range => $"offsets {range.From} to {range.End - 1} of {source.Topic}-{range.Partition}")
        );
}
