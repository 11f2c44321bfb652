using RaftLog.Cli.Topics;
using RaftLog.Cli.Transactions;

namespace RaftLog.Cli.Records.Copying;

/// <summary>Finds the offsets to copy, and checks that the target would keep their records unchanged.</summary>
internal sealed class CopyPreflight(Invocation run, CopySide source, CopySide target)
{
    /// <summary>Returns each source partition's next offset and end offset.</summary>
    /// <exception cref="CliException">An open transaction hides a part of the range.</exception>
    internal async Task<(Dictionary<int, long> Next, Dictionary<int, long> Ends)> FindRangesAsync(
        PositionSpec? from,
        PositionSpec? until,
        CopyCheckpoint? checkpoint
    )
    {
        var admin = source.Client.Admin;
        var starts = await (from ?? PositionSpec.Start).ResolveOffsetsAsync(admin, source.Name, run.Token);
        var ends = await (until ?? PositionSpec.End).ResolveOffsetsAsync(admin, source.Name, run.Token);
        if (checkpoint is null && from is { IsList: true })
            RequireOffsets(from, starts);
        var next = ends.Keys.ToDictionary(
            static partition => partition,
            partition =>
                checkpoint?.Next.TryGetValue(partition, out var offset) == true
                    ? offset
                    // An offset that was deleted is a gap.
                    : Math.Min(starts.GetValueOrDefault(partition), from?.NamedOffsetIn(partition) ?? long.MaxValue)
        );
        if (
            until is null
            && ends.Where(end => end.Value < next[end.Key]).Select(static end => (int?)end.Key).FirstOrDefault()
                is { } shorter
        )
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                $"{source.Name}-{shorter} ends at offset {ends[shorter]}, but an earlier copy reached offset {next[shorter]}.",
                "Check the source for data loss. To copy everything again, add --from start."
            );
        var wanted = ends.Where(end => end.Value > next[end.Key]).ToDictionary();
        return
            await TransactionBlockedPartitions.FindAfterWaitingAsync(source.Client, source.Name, wanted, run.Token)
                is { } blocked
            ? throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                blocked.Message,
                $"Wait for the transaction to complete. In a mirrored topic whose copy has failed, only 'raftlog mirror promote' with --topics and --force ends it. --until stops before it, and leaves out all later records. List the open transactions: {blocked.Command}"
            )
            : (next, ends.ToDictionary());
    }

    /// <summary>Checks that a copy into a topic with earlier records has every deletion since its start.</summary>
    /// <exception cref="CliException">Compaction may have removed tombstones in the range.</exception>
    internal async Task RequireTombstonesAsync(Dictionary<int, long> next)
    {
        if (await source.FindDeleteRetentionAsync(run.Token) is not { } retention)
            return;
        var logs = await Partitions.ReadRangesAsync(target.Client.Admin, target.Name, run.Token);
        if (logs.Values.All(static each => each.Start == each.End))
            return;
        var horizon = Position.AtTime(DateTimeOffset.UtcNow - retention);
        var recent = await source.Client.Admin.ListOffsetsAsync(source.Name, horizon, run.Token);

        // Compaction also removes recent records. A mirrored topic has the same offsets, and may still have them.
        var recentInTarget =
            source.Name == target.Name
                ? await target.Client.Admin.ListOffsetsAsync(target.Name, horizon, run.Token)
                : null;
        bool FollowsRecentRecord(int partition) =>
            recentInTarget?.TryGetValue(partition, out var offset) == true
            && offset < Math.Min(next[partition], logs[partition].End);
        if (
            recent.Any(each =>
                each.Value > next.GetValueOrDefault(each.Key, long.MaxValue) && !FollowsRecentRecord(each.Key)
            )
        )
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                $"The range of {source.Name} is older than its delete.retention.ms, so compaction may have removed tombstones. Their keys would stay in {target.Name}.",
                "Copy the whole topic into an empty one, or add --skip-gaps to accept that."
            );
    }

    /// <summary>
    /// Checks a copy from the cluster that the target has mirrored, and whose offsets it therefore shares. Its later
    /// records were written after the promotion.
    /// </summary>
    /// <exception cref="CliException">The copied records would supersede newer ones.</exception>
    internal async Task CheckOwnRecordsAsync(PositionSpec from, Dictionary<int, long> ends)
    {
        if (source.Name != target.Name)
            return;
        var isCompacted = await target.FindDeleteRetentionAsync(run.Token) is not null;
        foreach (var (partition, log) in await Partitions.ReadRangesAsync(target.Client.Admin, target.Name, run.Token))
        {
            if (
                !ends.TryGetValue(partition, out var end)
                || from.NamedOffsetIn(partition) is not (> 0 and var start)
                || start >= Math.Min(log.End, end)
            )
                continue;
            if (isCompacted)
                throw new CliException(
                    ExitCode.Conflict,
                    "Nothing was copied.",
                    $"{target.Name}-{partition} is compacted, and has its own records starting at offset {start}. The copied records would replace their values, and bring deleted keys back.",
                    "Copy into a new topic, and reconcile the keys from there. To append anyway, add --ignore-configs."
                );
            run.Terminal.WriteLines(
                $"Warning: the target's {target.Name}-{partition} has its own records starting at offset {start}. Seeking a group to the end skips them too."
            );
        }
    }

    /// <summary>A whole copy has no tombstones for the keys that only the target has.</summary>
    internal async Task WarnOfEarlierKeysAsync()
    {
        if (
            await target.FindDeleteRetentionAsync(run.Token) is not null
            && (await Partitions.ReadRangesAsync(target.Client.Admin, target.Name, run.Token)).Values.Any(static each =>
                each.Start < each.End
            )
        )
            run.Terminal.WriteLines(
                $"Warning: the target {target.Name} is compacted and has records, so it keeps the keys that the source lacks or has deleted. For an exact copy, use an empty topic."
            );
    }

    /// <returns>Null if the user may not describe the configs.</returns>
    /// <exception cref="CliException">The target would lose or change records.</exception>
    internal async Task<ConfigComparison?> CompareConfigsAsync(
        Dictionary<int, long> next,
        Dictionary<int, long> ends,
        bool ignoresLosses
    )
    {
        if (await target.DescribeConfigsAsync(run.Token) is not { } targetConfigs)
        {
            run.Terminal.WriteLines(
                "Warning: the target's retention and other configs are not checked, because that needs DescribeConfigs."
            );
            return null;
        }

        var configs = new ConfigComparison(
            await source.DescribeConfigsAsync(run.Token) ?? new Dictionary<string, ConfigValue>(),
            targetConfigs,
            (double)target.Topic.Partitions.Count / source.Topic.Partitions.Count
        );
        var now = DateTimeOffset.UtcNow;
        var hasExpiredRecords =
            configs.ShorterRetention is { } retention
            && retention < now - DateTimeOffset.UnixEpoch
            && (
                await source.Client.Admin.ListOffsetsAsync(source.Name, Position.AtTime(now - retention), run.Token)
            ).Any(kept => next.TryGetValue(kept.Key, out var start) && start < Math.Min(kept.Value, ends[kept.Key]));
        var losses = configs.Losses(hasExpiredRecords).ToList();
        if (losses.Count > 0 && !ignoresLosses)
            throw new CliException(
                ExitCode.Conflict,
                "Nothing was copied.",
                string.Join(' ', losses),
                "Change the target's configs with 'raftlog topic config set', or add --ignore-configs."
            );
        run.Terminal.WriteLines(
            losses.Concat(configs.Warnings(hasExpiredRecords)).Select(static each => $"Warning: {each}")
        );
        return configs;
    }

    /// <summary>A list of offsets is from the topic's past, so one beyond the end means another topic.</summary>
    private void RequireOffsets(PositionSpec from, IReadOnlyDictionary<int, long> starts)
    {
        foreach (var (partition, start) in starts)
        {
            if (from.NamedOffsetIn(partition) is { } named && named > start)
                throw new CliException(
                    ExitCode.Conflict,
                    "Nothing was copied.",
                    $"{source.Name}-{partition} ends at offset {start}, before offset {named} of --from.",
                    "Check the offsets. If the source's topic was created again, copy it without --from into a new topic. The target may be the last copy of the earlier records."
                );
        }
    }
}
