using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Reading;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>Copies stable entries from the local log into one object, in short steps. Blocks.</summary>
/// <param name="source">Its log.</param>
/// <param name="writer">The empty object.</param>
/// <param name="from">The start. Entries below the log start offset are skipped.</param>
/// <param name="endOffset">The end, at most the last stable offset.</param>
/// <param name="endIndex">The index at that end, if the range must end exactly where an existing object ends.</param>
internal sealed class EntryCopier(
    PublishedPartition partition,
    TieredLog source,
    ObjectWriter writer,
    EntryBoundary from,
    Offset endOffset,
    LogIndex? endIndex
)
{
    private const int StepBytes = 1 << 20;

    private readonly PartitionLog _log = source.Store;
    private bool _isStopped;

    /// <summary>The position of the next entry to copy.</summary>
    internal EntryBoundary Next { get; private set; } = from;

    internal bool IsDone => _isStopped || (endIndex is { } index ? Next.Index >= index : Next.Offset >= endOffset);

    /// <exception cref="UploadBlockedException">The entries are no longer on this broker.</exception>
    internal void Step()
    {
        var logStart = partition.Status.LogStartOffset;
        var first = _log.SegmentBoundaries[0];
        if (writer.IsEmpty && Next.Index < first.FirstIndex && first.BaseOffset <= Offset.Max(Next.Offset, logStart))
            Next = new EntryBoundary(first.FirstIndex, first.BaseOffset);
        if (IsDone)
            return;

        using var lease = new EntryLease();
        Read(_log.LastIndex, lease);
        if (
            lease.Entries.Any(static entry =>
                entry.Kind == EntryKind.Data && new RecordBatchHeader(entry.PayloadSpan).IsTransactional
            )
        )
        {
            // Compaction and eviction make the partition forget aborted transactions. The list is therefore complete
            // only for batches that are read after it.
            var last = lease.Entries[^1];
            lease.Dispose();
            writer.AddAborted(source.Aborted.Between(Next.Offset, Offset.Min(last.EndOffset, endOffset)));
            Read(last.LastIndex, lease);
        }

        for (var i = 0; i < lease.Entries.Count && !IsDone; i++)
        {
            var entry = Clip(lease.Entries[i]);
            var isTrimmed = writer.IsEmpty && entry.EndOffset <= logStart;
            _isStopped = entry.EndOffset > endOffset || !(isTrimmed || writer.TryAdd(entry));
            if (!_isStopped)
                Next = EntryBoundary.After(entry);
        }
    }

    private void Read(LogIndex last, EntryLease lease)
    {
        if (_log.ReadEntries(Next.Index, last, StepBytes, lease) == LogReadStatus.Hit)
            return;
        var ((topic, index), first) = (partition.Name, _log.FirstOffset);
        throw new UploadBlockedException(
            first > Offset.Max(source.Remote.Catalog.End.Offset, partition.Status.LogStartOffset)
                ? $"Offsets {Next.Offset} to {first - 1} are neither in the leader's log nor in its list of objects, as after an unclean election or an interrupted trim. First start any replica that is down, because it may have them. To read them from an earlier backup: raftlog topic restore {topic} --as NEW --before TIME. To give up all records before them, and resume the uploads: raftlog topic trim {topic} -p {index} --before @{first}"
                : $"Offset {Next.Offset} is next to be uploaded, but the leader's log starts at {first}."
        );
    }

    /// <summary>Shortens a gap that compaction has extended across the boundary between two objects.</summary>
    private LogEntry Clip(in LogEntry entry)
    {
        if (entry.Kind != EntryKind.Gap)
            return entry;
        var end =
            endIndex is { } index && index <= entry.LastIndex
                ? new EntryBoundary(index, endOffset)
                : EntryBoundary.After(entry);
        return entry with
        {
            Index = Next.Index,
            BaseOffset = Next.Offset,
            IndexSpan = (int)(end.Index - Next.Index),
            RecordSpan = end.Offset - Next.Offset,
        };
    }
}
