using RaftLog.Cli.Topics;
using Kafka = RaftLog.Configs.TopicConfigs;

namespace RaftLog.Cli.Records.Copying;

/// <summary>Checks that both topics are still as an earlier copy has left them.</summary>
internal sealed class ResumeCheck(Invocation run, CopySource log, CopySide source, CopySide target, string path)
{
    /// <summary>Returns the checkpoint to continue from; null if there is none, or the target was emptied.</summary>
    /// <exception cref="CliException">Continuing would not give an exact copy.</exception>
    internal async Task<CopyCheckpoint?> ConfirmAsync(CopyCheckpoint? checkpoint, CopyLayout layout, bool skipsGaps)
    {
        if (checkpoint is null)
            return null;
        var logs = await Partitions.ReadRangesAsync(target.Client.Admin, target.Name, run.Token);
        if (checkpoint.Round is null && logs.Values.All(static each => each.Start == each.End))
            return null;
        if (layout != checkpoint.Layout && (layout.Partitioner ?? checkpoint.Layout.Partitioner) is not null)
            throw Inexact(
                "The partition counts or the partitioner have changed, so a key's records would end up in two partitions."
            );
        foreach (var (partition, reached) in checkpoint.TargetEnds)
        {
            if (logs.GetValueOrDefault(partition).End is var end && end < reached)
                throw Inexact(
                    $"{target.Name}-{partition} has lost records: it ends at offset {end}, but the earlier copy reached offset {reached} there."
                );
        }

        await RequireSameBatchesAsync(checkpoint.LastBatches);
        if (!skipsGaps)
            await RequireTombstonesAsync(checkpoint.StartedAt);
        run.Terminal.WriteInfo($"Continuing the earlier copy. To copy everything again, delete {path}.");
        return checkpoint;
    }

    private async Task RequireSameBatchesAsync(Dictionary<int, SourceBatch> copied)
    {
        var logs = await Partitions.ReadRangesAsync(source.Client.Admin, source.Name, run.Token);
        foreach (
            var (partition, batch) in copied.Where(each =>
                each.Value.LastOffset >= logs.GetValueOrDefault(each.Key).Start
            )
        )
        {
            var offset = batch.LastOffset;
            if (
                offset >= logs.GetValueOrDefault(partition).End
                || await log.ReadBatchAsync(partition, offset, run.Token) is { } found && found != batch
            )
                throw Inexact(
                    $"{source.Name}-{partition} was truncated or restored: it no longer has the batch that was copied from offset {offset}."
                );
        }
    }

    private async Task RequireTombstonesAsync(DateTimeOffset since)
    {
        if (DateTimeOffset.UtcNow - since > await source.FindDeleteRetentionAsync(run.Token))
            throw Inexact(
                $"The earlier copy is older than the source's {Kafka.DeleteRetentionMs}, so compaction may have removed tombstones that the target needs. --skip-gaps accepts that."
            );
    }

    private CliException Inexact(string reason) =>
        new(
            ExitCode.Conflict,
            "The earlier copy cannot be continued exactly.",
            reason,
            $"Empty the target, and repeat the command. Or delete {path} to accept duplicates."
        );
}
