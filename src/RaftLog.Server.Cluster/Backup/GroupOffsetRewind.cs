using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>A group's position that a restore moves back.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="From">The position in the backup.</param>
/// <param name="To">The position after the restore.</param>
/// <param name="Reason">The cause, as a sentence.</param>
internal sealed record GroupRewind(string Group, string Topic, int Partition, long From, long To, string Reason);

/// <summary>
/// Moves back the committed offsets that would make a group skip records after a restore: those beyond the restored end
/// of their partition, those of another topic with the same name, and those of transactions and redrives whose output
/// may be missing. Deterministic, because each replica of the offsets topic runs it.
/// </summary>
internal sealed class GroupOffsetRewind
{
    private const int DecompressedBytesMax = 64 << 20;
    private const int RecordsPerBatch = 100;
    private const string OtherTopicReason = "The topic was created again, and the offset belongs to another topic id.";

    private readonly RestorePlan _plan;
    private readonly long _timeMs;
    private readonly OrderedDictionary<(string Group, string Topic, int Partition), Commits> _offsets = [];
    private readonly Dictionary<long, List<(Commits Commits, Commit Commit)>> _openByProducer = [];
    private long _order;

    private GroupOffsetRewind(RestorePlan plan, long timeMs) => (_plan, _timeMs) = (plan, timeMs);

    /// <summary>True if a transaction has committed any offset.</summary>
    internal bool HasTransactions { get; private set; }

    /// <summary>Reads one partition of the offsets topic.</summary>
    internal static async Task<GroupOffsetRewind> ReadAsync(RestorePlan plan, PartitionBackup offsets)
    {
        var rewind = new GroupOffsetRewind(plan, offsets.TimeMs);
        await offsets.ReadCommittedAsync((batch, appendTimeMs) => rewind.Observe(batch.Span, appendTimeMs));
        return rewind;
    }

    /// <summary>Returns the changes, each with the record that makes it.</summary>
    internal IEnumerable<(GroupRewind Change, OffsetRecord Record)> ListChanges()
    {
        var partitions = _plan.Partitions.ToDictionary(static item => (item.Topic, item.Group.Partition));
        foreach (var ((group, topic, index), (last, safe)) in _offsets)
        {
            if (last?.Record is not { Committed: { } committed } record)
                continue;

            var partition = partitions.GetValueOrDefault((topic, index));
            var (start, end) = (partition?.StartOffset ?? 0, partition?.EndOffset ?? 0);

            // The coordinator would delete this offset, and auto.offset.reset could then skip the restored records.
            if (partition?.Group.TopicId is { } id && committed.TopicId != Guid.Empty && committed.TopicId != id)
            {
                yield return Move(record, committed with { TopicId = id }, start, OtherTopicReason);
                continue;
            }

            // Without an earlier commit, deleting the offset would let auto.offset.reset skip the input.
            var processed = safe?.Record.Committed?.Position ?? start;
            var wanted = Math.Min(processed, end);

            // A redrive's metadata lists more finished letters above its offset.
            var listsUnsafeLetters =
                ShareConfigs.IsRedriveGroup(group) && last != safe && committed.Metadata.Length > 0;
            if (wanted >= committed.Position && !listsUnsafeLetters)
                continue;

            // An offset below the log start would leave the position to auto.offset.reset too.
            var position = Math.Min(Math.Max(wanted, start), committed.Position);
            var reason =
                position > wanted
                    ? $"The output of offsets {wanted} to {position - 1} may be missing, but they were trimmed, and cannot be processed again."
                : ShareConfigs.IsRedriveGroup(group) ? "The records of its last redrive may be missing."
                : position == processed ? "The output of its last transactions may be missing."
                : "The later records are not in the backup.";
            yield return Move(record, committed, position, reason);
        }
    }

    /// <summary>Returns the last committed offsets, before the changes.</summary>
    internal IEnumerable<OffsetRecord> ListOffsets() =>
        _offsets.Values.Select(static each => each.Last?.Record).OfType<OffsetRecord>();

    /// <summary>Returns the batches to append to the log. Their offsets and leader epochs are set later.</summary>
    internal IEnumerable<byte[]> BuildBatches()
    {
        foreach (var chunk in ListChanges().Chunk(RecordsPerBatch))
        {
            var batch = new RecordBatchBuilder(new RecordBatchOptions());
            foreach (var (key, value) in chunk.Select(static each => GroupRecordCodec.Write(each.Record)))
                batch.Append(_timeMs, key, value);
            yield return batch.ToArray();
        }
    }

    private static (GroupRewind Change, OffsetRecord Record) Move(
        OffsetRecord record,
        CommittedOffset committed,
        long position,
        string reason
    ) =>
        (
            new GroupRewind(record.GroupId, record.Topic, record.Partition, committed.Position, position, reason),
            record with
            {
                Committed = committed with { Position = position, LeaderEpoch = -1, Metadata = "" },
            }
        );

    private static OffsetRecord? ReadOffset(in RecordView record)
    {
        try
        {
            return GroupRecordCodec.Read(record.Key.Span.ToArray(), record.Value.ToArray()) as OffsetRecord;
        }
        catch (MalformedMessageException)
        {
            // The coordinator skips such a record too.
            return null;
        }
    }

    /// <summary>A transaction's marker and a redrive's commit follow all their output, so their time decides.</summary>
    private void Observe(ReadOnlySpan<byte> batch, long appendTimeMs)
    {
        var header = new RecordBatchHeader(batch);
        if (header.IsControl)
        {
            if (_openByProducer.Remove(header.ProducerId, out var ended) && appendTimeMs <= _plan.SafeMs)
                ended.ForEach(static each => each.Commits.Confirm(each.Commit));
            return;
        }

        using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
        for (var records = reader.Records; records.MoveNext(); )
        {
            if (ReadOffset(records.Current) is not { } record)
                continue;
            var key = (record.GroupId, record.Topic, record.Partition);
            if (!_offsets.TryGetValue(key, out var commits))
                commits = _offsets[key] = new Commits();
            HasTransactions |= header.IsTransactional;
            var commit = commits.Last = new Commit(_order++, record);
            if (header.IsTransactional && _plan.SafeMs != long.MaxValue)
                AwaitMarker(header.ProducerId, commits, commit);
            else if (appendTimeMs <= _plan.SafeMs || !ShareConfigs.IsRedriveGroup(record.GroupId))
                commits.Confirm(commit);
        }
    }

    private void AwaitMarker(long producerId, Commits commits, Commit commit)
    {
        if (!_openByProducer.TryAdd(producerId, [(commits, commit)]))
            _openByProducer[producerId].Add((commits, commit));
    }

    private sealed record Commit(long Order, OffsetRecord Record);

    /// <summary>The last commit of one offset, and the last commit whose output is restored.</summary>
    private sealed class Commits
    {
        private Commit? _safe;

        internal Commit? Last { get; set; }

        internal void Confirm(Commit commit) => _safe = _safe?.Order > commit.Order ? _safe : commit;

        internal void Deconstruct(out Commit? last, out Commit? safe) => (last, safe) = (Last, _safe);
    }
}
