using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// The offsets in the backup of one partition of the offsets topic. For each, it knows the last commit, and the last
/// commit that is not ahead of its output: one that was made before every partition's backup ended.
/// </summary>
internal sealed class CommitHistory
{
    private const int DecompressedBytesMax = 64 << 20;
    private const int RecordsPerBatch = 100;

    private readonly long _safeMs;
    private readonly long _timeMs;
    private readonly Func<string, bool> _mayHaveOutput;
    private readonly OrderedDictionary<(string Group, string Topic, int Partition), Commits> _offsets = [];
    private readonly Dictionary<long, List<(Commits Commits, Commit Commit)>> _openByProducer = [];
    private long _order;

    private CommitHistory(long safeMs, long timeMs, Func<string, bool> mayHaveOutput) =>
        (_safeMs, _timeMs, _mayHaveOutput) = (safeMs, timeMs, mayHaveOutput);

    /// <summary>True if a transaction has committed any offset.</summary>
    internal bool HasTransactions { get; private set; }

    /// <param name="safeMs">The time up to which every partition's backup is complete, in Unix ms.</param>
    /// <param name="mayHaveOutput">True for a group whose commits outside transactions may follow output.</param>
    internal static async Task<CommitHistory> ReadAsync(
        PartitionBackup offsets,
        long safeMs,
        Func<string, bool> mayHaveOutput
    )
    {
        var history = new CommitHistory(safeMs, offsets.TimeMs, mayHaveOutput);
        await offsets.ReadCommittedAsync((batch, appendTimeMs) => history.Observe(batch.Span, appendTimeMs));
        return history;
    }

    /// <summary>Finds the safe commits that compaction has removed, in an earlier state of the partition.</summary>
    internal async Task AddSafeCommitsAsync(RestorePoints manifests)
    {
        var unknown = _offsets.Where(static each => each.Value.Safe is null).ToList();
        if (unknown.Count == 0 || await manifests.FindAtAsync(_safeMs) is not { } manifest)
            return;
        var earlier = await ReadAsync(await manifests.CheckAsync(manifest, static () => true), _safeMs, _mayHaveOutput);
        foreach (var (key, commits) in unknown)
        {
            if (earlier._offsets.GetValueOrDefault(key)?.Safe is { } safe)
                commits.Confirm(safe with { Order = -1 });
        }
    }

    /// <summary>Adds a batch of an earlier restore's plan, which depends on no output.</summary>
    internal void AddRewinds(byte[] batch) => Observe(batch, appendTimeMs: long.MinValue);

    /// <summary>Lists the offsets that exist. <c>Safe</c> is null if no commit is, and may be <c>Last</c>.</summary>
    /// <param name="followsSeeks">True to let a later seek backwards, or a deletion, replace the safe commit.</param>
    internal IEnumerable<(OffsetRecord Record, CommittedOffset Last, CommittedOffset? Safe)> ListOffsets(
        bool followsSeeks = false
    )
    {
        foreach (var commits in _offsets.Values)
        {
            if (commits.Last?.Record is { Committed: { } last } record)
                yield return (record, last, (followsSeeks ? commits.LowestSinceSafe : commits.Safe)?.Record.Committed);
        }
    }

    /// <summary>Returns the batches to append to the log. Their offsets and leader epochs are set later.</summary>
    internal IEnumerable<byte[]> BuildBatches(IEnumerable<OffsetRecord> records)
    {
        foreach (var chunk in records.Chunk(RecordsPerBatch))
        {
            var batch = new RecordBatchBuilder(new RecordBatchOptions());
            foreach (var (key, value) in chunk.Select(GroupRecordCodec.Write))
                batch.Append(_timeMs, key, value);
            yield return batch.ToArray();
        }
    }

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

    /// <summary>A transaction's marker and a plain commit follow all their output, so their time decides.</summary>
    private void Observe(ReadOnlySpan<byte> batch, long appendTimeMs)
    {
        var header = new RecordBatchHeader(batch);
        if (header.IsControl)
        {
            if (_openByProducer.Remove(header.ProducerId, out var ended) && appendTimeMs <= _safeMs)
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
            var commit = new Commit(_order++, record);
            commits.Add(commit);
            if (header.IsTransactional && _safeMs != long.MaxValue)
                AwaitMarker(header.ProducerId, commits, commit);
            else if (appendTimeMs <= _safeMs || !_mayHaveOutput(record.GroupId))
                commits.Confirm(commit);
        }
    }

    private void AwaitMarker(long producerId, Commits commits, Commit commit)
    {
        if (!_openByProducer.TryAdd(producerId, [(commits, commit)]))
            _openByProducer[producerId].Add((commits, commit));
    }

    private sealed record Commit(long Order, OffsetRecord Record)
    {
        internal long Position => Record.Committed?.Position ?? long.MinValue;
    }

    private sealed class Commits
    {
        /// <summary>The commits that may be lower than their predecessors. The first one's is compacted.</summary>
        private readonly List<Commit> _seeks = [];

        internal Commit? Last { get; private set; }

        internal Commit? Safe { get; private set; }

        /// <summary>A group that went back after its safe commit was to write that output again.</summary>
        internal Commit? LowestSinceSafe =>
            Safe is { } safe
                ? _seeks.Where(each => each.Order > safe.Order).Prepend(safe).MinBy(static each => each.Position)
                : null;

        internal void Add(Commit commit)
        {
            if (!(commit.Position >= Last?.Position))
                _seeks.Add(commit);
            Last = commit;
        }

        internal void Confirm(Commit commit) => Safe = Safe?.Order > commit.Order ? Safe : commit;
    }
}
