using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Shares;
using RaftLog.Replication.State;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Partitions;

/// <summary>A partition's replicated state. It passes entries and snapshots to its sections.</summary>
/// <remarks>
/// A snapshot is <c>u8 version</c>, the log start offset and the producer table, and in version 2 the tagged
/// <see cref="SnapshotParts"/> of the other sections (docs/internals/log-format.md).
/// </remarks>
internal sealed class PartitionState : IPartitionState, ITransactionalState
{
    private const byte SnapshotVersion = 1;
    private const byte SnapshotVersionWithParts = 2;
    private const int ProducersAt = 1 + LogStart.Bytes;

    private readonly LogStart _logStart = new();

    /// <summary>
    /// The sections, in the order of the snapshot. A new section needs no other change to this class.
    /// </summary>
    private readonly IStateSection[] _sections;

    internal PartitionState(ProducerLimits producerLimits)
    {
        Producers = new ProducerTable(producerLimits);
        Transactions = new PartitionTransactions(Producers, producerLimits.AbortedMax);
        _sections =
        [
            _logStart,
            new ProducerSection(Producers),
            Remote,
            Transactions,
            Shares,
            CommandSizes,
            Compaction,
            Mirror,
        ];
    }

    internal IReadOnlyList<IStateSection> Sections => _sections;

    /// <summary>The producer state, including uncommitted appends.</summary>
    internal ProducerTable Producers { get; }

    internal PartitionTransactions Transactions { get; }

    internal RemoteState Remote { get; } = new();

    internal CompactionOrders Compaction { get; } = new();

    internal ShareSection Shares { get; } = new();

    internal CommandSizes CommandSizes { get; } = new();

    internal MirrorSection Mirror { get; } = new();

    public Offset LogStartOffset => _logStart.LastCommitted;

    public Offset LocalStart => Remote.Catalog.LocalStart;

    public bool HasUndecidedTransactions => Transactions.Undecided.Length > 0;

    public bool HasObjects => !Remote.Catalog.Rows.IsEmpty;

    /// <summary>The log start offset once every trim in the log is committed.</summary>
    internal Offset PendingLogStartOffset => Offset.Max(LogStartOffset, _logStart.LastAppended);

    public Offset CleanedByAll => Compaction.MarkedEnd;

    public Offset CompactionEnd => Compaction.OrderedEnd;

    /// <summary>
    /// Always true: replay may skip lost entries. A lost batch loses only its own records and producer state, and a
    /// lost trim is repeated by retention.
    /// </summary>
    public bool MayLackEntries => true;

    public long SnapshotBytes
    {
        get
        {
            long bytes = 0;
            foreach (var section in _sections)
                bytes += section.SnapshotBytes;
            return bytes;
        }
    }

    /// <summary>Builds the snapshot of a restored partition, which knows no producers.</summary>
    /// <param name="logStart">The log start offset.</param>
    /// <param name="catalog">The objects that the partition starts with.</param>
    /// <param name="parts">The result of <see cref="ToBackup"/> in the source.</param>
    internal static byte[] RestoredSnapshot(Offset logStart, RemoteCatalog catalog, ReadOnlySpan<byte> parts)
    {
        var (state, output) = (new PartitionState(new ProducerLimits(long.MaxValue)), new ArrayBufferWriter<byte>());
        state._logStart.Advance(LogIndex.Zero, logStart);
        state.Remote.Set(LogIndex.Zero, catalog.ToBytes());
        state.WriteSnapshot(output);
        return [.. output.WrittenSpan, .. parts];
    }

    /// <exception cref="InvalidDataException">
    /// The entry's kind or command is unknown. The replica stops rather than skip the entry.
    /// </exception>
    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (
            entry.Kind
            is not (EntryKind.Data or EntryKind.Command or EntryKind.NoOp or EntryKind.Configuration or EntryKind.Gap)
        )
            throw new InvalidDataException($"Entry {entry.Index} has the unknown kind {(byte)entry.Kind}.");
        if (entry.Kind == EntryKind.Command && OwnerOf(payload) is null)
            throw new InvalidDataException(
                $"Unsupported partition command at index {entry.LastIndex}: it was written by an unknown version of RaftLog."
            );
        foreach (var section in _sections)
            section.Replay(entry, payload);
    }

    public void Committed(LogIndex index)
    {
        foreach (var section in _sections)
            section.Committed(index);
    }

    public bool TrimsWholeLog(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset) =>
        kind == EntryKind.Command
        && payload switch
        {
            [TrimCommand.Type, ..] => TrimCommand.Read(payload) >= endOffset && endOffset > _logStart.LastAppended,
            [RemoteCatalog.CommandType, ..] => endOffset > LocalStart
                && RemoteCatalog.Read(payload).LocalStart >= endOffset,
            _ => false,
        };

    public void OnRecordsSkipped(Offset from) => Transactions.SkipCorruptRange(from);

    public bool HasSkippedRecords(Offset from) =>
        Array.Exists(Transactions.Undecided, range => range.EndOffset == from);

    public ITransactionalState CreateEmpty() => new PartitionState(new ProducerLimits(long.MaxValue));

    public IEnumerable<TransactionMarker> AbortOpenTransactions(long timestampMs)
    {
        for (var producer = Producers.FirstInTransaction; producer is not null; producer = producer.Next)
            yield return producer.Describe().ForcedAbort(timestampMs);
    }

    public bool IsForcedAbort(in LogEntry entry, ReadOnlySpan<byte> payload) =>
        entry.Kind == EntryKind.Data
        && ControlBatch.TryRead(payload, out var marker)
        && marker.CoordinatorEpoch == MarkerMetadata.NoCoordinator;

    public void WriteSnapshot(IBufferWriter<byte> output)
    {
        var hasParts = Array.Exists(_sections, static section =>
            section is { IsUsed: true, Rules.Tags.IsEmpty: false }
        );
        output.Write([hasParts ? SnapshotVersionWithParts : SnapshotVersion]);
        foreach (var section in _sections.Where(static section => section.IsUsed))
            section.WriteSnapshot(output);
    }

    public void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
    {
        foreach (var section in _sections)
            section.Clear();
        if (snapshot.IsEmpty)
            return;
        if (snapshot.Length < ProducersAt || snapshot[0] is not (SnapshotVersion or SnapshotVersionWithParts))
            throw new InvalidDataException("The partition's snapshot was written by another version of RaftLog.");
        _logStart.Restore(lastIndex, tag: 0, snapshot[1..ProducersAt]);
        var parts = snapshot[(ProducersAt + Producers.ReadFrom(snapshot[ProducersAt..]))..];
        if (snapshot[0] == SnapshotVersionWithParts)
            RestoreParts(lastIndex, parts);
        else if (!parts.IsEmpty)
            throw new InvalidDataException("The partition's snapshot has trailing bytes.");
    }

    public bool IsUploaded(Offset offset) => Remote.Catalog.Covers(offset);

    public Offset FirstReadable(Offset firstLocal) =>
        Offset.Max(LogStartOffset, Remote.Catalog.FirstOffset(firstLocal));

    public byte[] ToBackup()
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var section in _sections.Where(static section => section is { IsUsed: true, Rules.IsBackedUp: true }))
            section.WriteSnapshot(output);
        return output.WrittenSpan.ToArray();
    }

    public IEnumerable<byte[]> Checkpoints() =>
        _sections.Select(static section => section.ToCheckpoint()).OfType<byte[]>();

    public bool IsRemovedByCompaction(ReadOnlySpan<byte> command) =>
        OwnerOf(command) is { Rules.CompactionRemovesCommands: true };

    private IStateSection? OwnerOf(ReadOnlySpan<byte> command)
    {
        foreach (var section in _sections)
        {
            if (command is [var type, ..] && type == section.Rules.CommandType)
                return section;
        }

        return null;
    }

    private void RestoreParts(LogIndex lastIndex, ReadOnlySpan<byte> parts)
    {
        do
        {
            var part = SnapshotParts.Take(ref parts, out var tag);
            var owner = Array.Find(_sections, section => section.Rules.Tags.Contains(tag))
                ?? throw new InvalidDataException(
                    $"Section {tag} of the partition's snapshot was written by another version of RaftLog."
                );
            owner.Restore(lastIndex, tag, part);
        } while (!parts.IsEmpty);
    }
}
