using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Admin.Redrive;

/// <summary>
/// Sends a group's selected dead letters back to their partitions, or discards them. A letter is finished only after
/// its record is acknowledged, so an interrupted run may repeat one chunk, and a letter that is left out stays for the
/// next run.
/// </summary>
internal sealed class DeadLetterRedrive(IRedriveCluster cluster, string group, string topic)
{
    private const int LettersPerCommit = 200;

    /// <summary>Leaves room for refusals and sent records.</summary>
    private const int MetadataLengthMax = BrokerConfigs.OffsetMetadataMaxBytesDefault - 700;

    private readonly HashSet<int> _reportedDeletions = [];
    private readonly HashSet<string> _unreadableTopics = [];
    private Dictionary<int, long>? _ends;

    internal required LetterSelection Selection { get; init; }

    /// <summary>Null to discard the letters.</summary>
    internal required LetterSources? Sources { get; init; }

    private string ProgressGroup => group + ShareConfigs.RedriveGroupSuffix;

    /// <summary>Previews <see cref="RunAsync"/>. Cannot know which records their topic would refuse.</summary>
    internal async Task<RedriveReport> PreviewAsync(int countMax)
    {
        var report = new RedriveReport();
        await foreach (var chunk in ReadChunksAsync(await ReadProgressAsync(), () => countMax - report.Finished))
            chunk.ForEach(report.Add);
        return report;
    }

    /// <param name="runId">A random id for the lock.</param>
    /// <param name="onLocked">
    /// Called once if another redrive is running. This one then waits, unless the call throws.
    /// </param>
    internal async Task<RedriveReport> RunAsync(int countMax, Guid runId, Action onLocked)
    {
        await using var exclusive = new RedriveLock(cluster, ProgressGroup, topic, runId);
        await exclusive.AcquireAsync(onLocked, cluster.Token);
        var producer = Sources is null ? null : new LetterProducer(cluster, Sources);
        var (report, progress) = (new RedriveReport(), await ReadProgressAsync());
        await foreach (var chunk in ReadChunksAsync(progress, () => countMax - report.Finished))
        {
            CheckRoom(progress, chunk, report);
            await exclusive.ConfirmAsync(cluster.Token);
            foreach (var result in producer is null ? chunk : await producer.SendAsync(chunk))
            {
                report.Add(result);
                if (result is { Problem: null, Letter.Record: var letter })
                    progress[letter.Partition].Add(letter.Offset, letter.Offset + 1);
                if (result is { SentAt: { } offset, Letter.Source: { } source })
                    progress[result.Letter.Record.Partition]
                        .AddSent(new(source.Topic, source.Partition, offset, LetterSources.ChecksumOf(result.Record)));
            }

            await CommitAsync(exclusive, progress);
        }

        return report;
    }

    /// <summary>Stores fewer sent records if the broker has a lower <c>offset.metadata.max.bytes</c>.</summary>
    private async Task CommitAsync(RedriveLock exclusive, Dictionary<int, FinishedLetters> progress)
    {
        for (var lengthMax = BrokerConfigs.OffsetMetadataMaxBytesDefault; ; lengthMax /= 2)
        {
            var offsets = progress.ToDictionary(
                p => new TopicPartition(topic, p.Key),
                p => p.Value.ToCommit(lengthMax)
            );
            try
            {
                await exclusive.CommitAsync(offsets, cluster.Token);
                return;
            }
            catch (Exception e) when (cluster.ErrorOf(e)?.Code == ErrorCode.OffsetMetadataTooLarge && lengthMax > 0)
            {
                // The next attempt omits more.
            }
        }
    }

    private async Task<Dictionary<int, FinishedLetters>> ReadProgressAsync()
    {
        var commits = await cluster.ListCommitsAsync(ProgressGroup);
        var starts = await cluster.ListOffsetsAsync(topic, LogBound.Start);
        var ends = await cluster.ListOffsetsAsync(topic, LogBound.HighWatermark);
        Dictionary<int, FinishedLetters> progress = [];
        foreach (var (partition, start) in starts)
        {
            var (offset, metadata) = commits.GetValueOrDefault(new(topic, partition));
            try
            {
                progress[partition] = FinishedLetters.FromCommit(offset, metadata);
            }
            catch (FormatException e)
            {
                throw new RedriveException(
                    "Nothing was sent.",
                    $"The offset metadata of group {ProgressGroup} in {topic}-{partition} is corrupt: {e.Message}",
                    "Reset that group with raftlog group seek."
                )
                {
                    IsCorruption = true,
                };
            }

            if (progress[partition].End > ends.GetValueOrDefault(partition, long.MaxValue))
                throw new RedriveException(
                    "Nothing was sent.",
                    $"Group {ProgressGroup} has finished letters up to offset {progress[partition].End - 1}, but {topic}-{partition} ends at offset {ends[partition]}. The partition has lost letters, as in a restore, and new letters would count as finished.",
                    ResetAdvice(partition)
                );
            await CheckSentAsync(partition, progress[partition]);
            if (progress[partition].UnfinishedBelow(start) is > 0 and var deleted && _reportedDeletions.Add(partition))
                cluster.Report(
                    $"Up to {DisplayFormat.Count(deleted, "dead letter")} below offset {start} of {topic}-{partition} cannot be sent: retention or DeleteRecords removed them before a redrive. To keep letters, run: raftlog topic config set {topic} retention.ms=-1 retention.bytes=-1",
                    isWarning: true
                );
            progress[partition].Add(0, start);
        }

        return progress;
    }

    /// <summary>Fails if a restore, an unclean election or a promotion has lost records of an earlier run.</summary>
    private async Task CheckSentAsync(int partition, FinishedLetters finished)
    {
        foreach (var sent in finished.Sent)
        {
            var isLost = Sources is null ? false : await Sources.IsLostAsync(sent);
            if (isLost is null && _unreadableTopics.Add(sent.Topic))
                cluster.Report(
                    $"Warning: without Read on topic {sent.Topic}, the command cannot check that earlier redrives' records still exist. After a restore or failover, reset the group {ProgressGroup}.",
                    isWarning: true
                );
            if (isLost == true)
                throw new RedriveException(
                    "Nothing was sent.",
                    $"An earlier redrive wrote offset {sent.Offset} of {sent.Topic}-{sent.Partition}, but that record is gone. The partition has lost records, as in a restore, and their letters count as finished.",
                    ResetAdvice(partition)
                );
        }
    }

    private string ResetAdvice(int partition) =>
        $"Make its letters unfinished again, and then select them with --since: raftlog group seek {Phrases.ShellArgument(ProgressGroup)} -t {topic} -p {partition} --to start";

    /// <summary>
    /// Reads the unfinished letters that existed at the first call, so that records that fail again wait for the next
    /// run. Skips the offsets that hold no letter of the group.
    /// </summary>
    private async IAsyncEnumerable<List<ResolvedLetter>> ReadChunksAsync(
        Dictionary<int, FinishedLetters> progress,
        Func<int> remaining
    )
    {
        _ends ??= await cluster.ListOffsetsAsync(topic, LogBound.LastStable);
        var next = progress.ToDictionary(static p => p.Key, static p => p.Value.FirstUnfinished);
        var compaction = Sources is null ? null : new CompactionCheck(cluster, group);
        List<DeadLetter> chunk = [];
        var (records, letters) = (0L, 0L);
        await foreach (var record in cluster.ReadAsync(topic, next.ToDictionary(), _ends, isReadCommitted: true))
        {
            if (remaining() == 0)
                break;
            var (finished, letter) = (progress[record.Partition], DeadLetter.Of(record, group));
            finished.Skip(next[record.Partition], letter is null ? record.Offset + 1 : record.Offset);
            next[record.Partition] = record.Offset + 1;
            (records, letters) = (records + 1, letter is null ? letters : letters + 1);
            if (letter is not null && !finished.Contains(record.Offset) && Selection.Includes(letter))
                chunk.Add(letter);
            if (chunk.Count < Math.Min(LettersPerCommit, remaining()))
                continue;
            yield return await ResolveAsync(chunk, compaction);
            chunk.Clear();
        }

        if (records > 0 && letters == 0)
            cluster.Report(
                $"Found no dead letter of group {group} among {DisplayFormat.Count(records, "record")} of {topic}. Check the group and --dead-letters.",
                isWarning: false
            );
        if (chunk.Count > 0)
            yield return await ResolveAsync(chunk, compaction);
    }

    private async Task<List<ResolvedLetter>> ResolveAsync(List<DeadLetter> letters, CompactionCheck? compaction) =>
        Sources is null || compaction is null
            ? letters.ConvertAll(static letter => new ResolvedLetter(letter, default, null))
            : await compaction.ApplyAsync(await Sources.ResolveAsync(letters));

    /// <summary>Fails before a chunk is sent whose progress could not be committed.</summary>
    private void CheckRoom(Dictionary<int, FinishedLetters> progress, List<ResolvedLetter> chunk, RedriveReport report)
    {
        var letters = chunk
            .Where(static result => result.Problem is null)
            .Select(static result => result.Letter.Record);
        foreach (var offsets in letters.GroupBy(static letter => letter.Partition, static letter => letter.Offset))
        {
            var finished = progress[offsets.Key];
            if (finished.MetadataLengthWith(offsets) > Math.Max(MetadataLengthMax, finished.MetadataLengthWith([])))
                throw new RedriveException(
                    $"Stopped after {DisplayFormat.Count(report.Finished, "dead letter")}.",
                    $"Finished and unfinished letters alternate too often in {topic}-{offsets.Key} for an offset commit to store them.",
                    "Send or discard the older letters that remain, and repeat the command."
                );
        }
    }
}
