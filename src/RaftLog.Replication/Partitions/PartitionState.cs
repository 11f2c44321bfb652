using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// A partition's replicated state: producer state, transactions and the log start offset. It is derived from the log,
/// so a snapshot plus replay gives the same state on every replica.
/// </summary>
/// <remarks>
/// Snapshot: <c>u8 version (1), i64 log start offset</c>, then the producer table
/// (<see cref="ProducerTable.WriteTo"/>). Version 2 is written only when sections follow: <c>u8 tag, i32 length,
/// bytes</c>. Tag 1 holds the aborted transactions (<see cref="AbortedHistory.WriteTo"/>), and tag 2 the last
/// compaction order. Tag 3 holds one <see cref="UndecidedRange"/> and may repeat. Tag 4 holds a
/// <see cref="ShareCommand"/> with the whole delivery state. Tag 5 holds the
/// <see cref="RemoteCatalog"/>, and tag 6 the <see cref="AcknowledgementSizes"/>.
/// </remarks>
internal sealed partial class PartitionState : IReplicatedState
{
    private const byte SnapshotVersion = 1;
    private const byte SnapshotVersionWithSections = 2;
    private const byte TransactionsSection = 1;
    private const byte CompactionSection = 2;
    private const byte UndecidedSection = 3;
    private const byte SharesSection = 4;
    private const byte CatalogSection = 5;
    private const byte AcknowledgementsSection = 6;
    private const int SectionHeadBytes = 1 + 4;

    private readonly Queue<(LogIndex Index, Offset Start)> _uncommittedStarts = new();
    private Offset _appendedStart;

    internal PartitionState(ProducerLimits producerLimits)
    {
        Producers = new ProducerTable(producerLimits);
        Transactions = new PartitionTransactions(Producers, producerLimits.AbortedMax);
    }

    /// <summary>The producer state, including uncommitted appends.</summary>
    internal ProducerTable Producers { get; }

    internal PartitionTransactions Transactions { get; }

    internal RemoteState Remote { get; } = new();

    internal CompactionOrders Compaction { get; } = new();

    internal ShareTable Shares { get; } = new();

    internal AcknowledgementSizes Acknowledgements { get; } = new();

    /// <inheritdoc/>
    public Offset CleanedByAll => Compaction.MarkedEnd;

    /// <inheritdoc/>
    public Offset CompactionEnd => Compaction.OrderedEnd;

    /// <summary>The log start offset set by committed trims. The log on disk may start earlier or later.</summary>
    internal Offset LogStartOffset { get; private set; }

    /// <summary>The log start offset once every trim in the log is committed.</summary>
    internal Offset PendingLogStartOffset => Offset.Max(LogStartOffset, _appendedStart);

    /// <inheritdoc/>
    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        Shares.LimitTo(entry.BaseOffset);
        switch (entry.Kind)
        {
            case EntryKind.Data:
                var header = new RecordBatchHeader(payload);
                var stampedMs = header.TimestampType == TimestampType.LogAppendTime ? header.MaxTimestamp : -1;
                if (header.IsControl)
                    Transactions.ReplayMarker(entry, payload);
                else if (header.IsTransactional)
                    Transactions.ReplayBatch(entry, header, stampedMs);
                else
                    Producers.Append(entry, header.ProducerId, header.ProducerEpoch, header.BaseSequence, stampedMs);
                break;
            case EntryKind.Command:
                ReplayCommand(entry.LastIndex, payload);

                // Version 2 proves that every replica can read a snapshot with the sizes.
                if (payload is [ShareCommand.Type, ShareCommand.Version2, ..])
                    Acknowledgements.Add(entry.Index, entry.BaseOffset, PartitionLog.EntryHeaderBytes + payload.Length);
                break;
            case EntryKind.NoOp or EntryKind.Configuration or EntryKind.Gap:
                break;
            default:
                throw new InvalidDataException($"Entry {entry.Index} has the unknown kind {(byte)entry.Kind}.");
        }
    }

    /// <inheritdoc/>
    public bool TrimsWholeLog(EntryKind kind, ReadOnlySpan<byte> payload, Offset endOffset) =>
        kind == EntryKind.Command
        && payload switch
        {
            [TrimCommand.Type, ..] => TrimCommand.Read(payload) >= endOffset && endOffset > _appendedStart,
            [RemoteCatalog.CommandType, ..] => endOffset > Remote.Catalog.LocalStart
                && RemoteCatalog.Read(payload).LocalStart >= endOffset,
            _ => false,
        };

    /// <summary>
    /// Always true: replay may skip lost entries. A lost batch loses only its own records and producer state, and a
    /// lost trim is repeated by retention.
    /// </summary>
    public bool MayLackEntries => true;

    /// <inheritdoc/>
    public void OnRecordsSkipped(Offset from) => Transactions.SkipCorruptRange(from);

    /// <inheritdoc/>
    public bool HasSkippedRecords(Offset from) =>
        Array.Exists(Transactions.Undecided, range => range.EndOffset == from);

    /// <inheritdoc/>
    public void Committed(LogIndex index)
    {
        Compaction.Committed(index);
        while (_uncommittedStarts.TryPeek(out var pending) && pending.Index <= index)
        {
            LogStartOffset = Offset.Max(LogStartOffset, pending.Start);
            _uncommittedStarts.Dequeue();
        }
    }

    /// <inheritdoc/>
    public long SnapshotBytes =>
        Producers.SnapshotBytes
        + Transactions.Aborted.SnapshotBytes
        + Compaction.Last.Length
        + Shares.SnapshotBytes
        + Acknowledgements.SnapshotBytes
        + Remote.CommandBytes;

    /// <inheritdoc/>
    public void WriteSnapshot(IBufferWriter<byte> output)
    {
        var span = output.GetSpan(9);
        span[0] =
            Producers.HasTransactions || !Compaction.Last.IsEmpty || Shares.IsUsed || Remote.CommandBytes > 0
                ? SnapshotVersionWithSections
                : SnapshotVersion;
        BinaryPrimitives.WriteInt64LittleEndian(span[1..], _appendedStart.Value);
        output.Advance(9);
        Producers.WriteTo(output);
        if (Remote.CommandBytes > 0)
            WriteCatalog(output, Remote.Catalog);
        if (Producers.HasTransactions)
        {
            BeginSection(output, TransactionsSection, Transactions.Aborted.SnapshotBytes);
            Transactions.Aborted.WriteTo(output);
            foreach (var range in Transactions.StoredRanges())
            {
                BeginSection(output, UndecidedSection, UndecidedRange.Bytes);
                range.WriteTo(output);
            }
        }

        if (Shares.IsUsed)
        {
            var checkpoint = Shares.ToCheckpoint();
            BeginSection(output, SharesSection, checkpoint.Length);
            output.Write(checkpoint);
            if (Acknowledgements.SnapshotBytes > 0)
            {
                BeginSection(output, AcknowledgementsSection, Acknowledgements.SnapshotBytes);
                Acknowledgements.WriteTo(output);
            }
        }

        if (Compaction.Last.IsEmpty)
            return;
        BeginSection(output, CompactionSection, Compaction.Last.Length);
        output.Write(Compaction.Last.Span);
    }

    /// <inheritdoc/>
    public void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
    {
        Producers.Clear();
        Remote.Clear();
        _uncommittedStarts.Clear();
        Transactions.Clear();
        Compaction.Clear();
        Shares.Clear();
        Acknowledgements.Clear();
        _appendedStart = default;
        if (snapshot.IsEmpty)
            return;
        if (snapshot.Length < 9 || snapshot[0] is not (SnapshotVersion or SnapshotVersionWithSections))
            throw new InvalidDataException("The partition's snapshot was written by another version of RaftLog.");

        // A snapshot may contain uncommitted state, which becomes visible when its last index commits.
        _appendedStart = new Offset(BinaryPrimitives.ReadInt64LittleEndian(snapshot[1..]));
        if (_appendedStart > LogStartOffset)
            _uncommittedStarts.Enqueue((lastIndex, _appendedStart));
        var read = Producers.ReadFrom(snapshot[9..]);
        if (snapshot[0] == SnapshotVersionWithSections)
            RestoreSections(lastIndex, snapshot[(9 + read)..]);
        else if (9 + read != snapshot.Length)
            throw new InvalidDataException("The partition's snapshot has trailing bytes.");
    }

    /// <summary>Dispatches on the command's type, which is its first byte.</summary>
    /// <exception cref="InvalidDataException">
    /// The type is unknown. The replica stops rather than skip the command.
    /// </exception>
    private void ReplayCommand(LogIndex index, ReadOnlySpan<byte> command)
    {
        if (command is not [RemoteCatalog.CommandType, ..])
            Remote.OtherCommands++;
        switch (command)
        {
            case [RemoteCatalog.CommandType, ..]:
                Remote.Replay(index, command);
                break;
            case [TrimCommand.Type, ..]:
                ReplayTrim(index, TrimCommand.Read(command));
                break;
            case [ShareCommand.Type, ..]:
                Shares.Replay(command);
                break;
            case [CompactionOrder.Type, ..]:
                Transactions.EndTransactionsBefore(Compaction.Replay(index, command).End);
                break;
            default:
                throw new InvalidDataException(
                    $"Unsupported partition command at index {index}: it was written by an unknown version of RaftLog."
                );
        }
    }

    private void ReplayTrim(LogIndex index, Offset start)
    {
        if (start <= _appendedStart)
            return;
        _appendedStart = start;
        Acknowledgements.Trim(start);
        _uncommittedStarts.Enqueue((index, start));
    }

    private static void BeginSection(IBufferWriter<byte> output, byte tag, long length)
    {
        var span = output.GetSpan(SectionHeadBytes);
        span[0] = tag;
        BinaryPrimitives.WriteInt32LittleEndian(span[1..], checked((int)length));
        output.Advance(SectionHeadBytes);
    }

    private void RestoreSections(LogIndex lastIndex, ReadOnlySpan<byte> sections)
    {
        do
        {
            var length =
                sections.Length < SectionHeadBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(sections[1..]);
            if (length < 0 || length > sections.Length - SectionHeadBytes)
                throw new InvalidDataException("The partition's snapshot is truncated.");
            var section = sections.Slice(SectionHeadBytes, length);
            if (sections[0] == TransactionsSection)
                Transactions.Restore(lastIndex, section);
            else if (sections[0] == CatalogSection)
                Remote.Replay(lastIndex, section);
            else if (sections[0] == CompactionSection)
                Compaction.Replay(lastIndex, section);
            else if (sections[0] == SharesSection)
                Shares.Replay(section);
            else if (sections[0] == AcknowledgementsSection)
                Acknowledgements.Restore(section);
            else if (sections[0] == UndecidedSection)
                Transactions.AddUndecided(UndecidedRange.Read(section));
            else
                throw new InvalidDataException(
                    $"Section {sections[0]} of the partition's snapshot was written by another version of RaftLog."
                );
            sections = sections[(SectionHeadBytes + length)..];
        } while (!sections.IsEmpty);
    }
}
