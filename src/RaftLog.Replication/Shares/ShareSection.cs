using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Shares;

/// <summary>
/// The share groups' part of the replicated state: their delivery state, and the size of their commands.
/// </summary>
internal sealed class ShareSection : IStateSection
{
    /// <summary>Holds a <see cref="ShareCommand"/> with the whole delivery state.</summary>
    internal const byte DeliveriesTag = 4;

    private const byte AcknowledgementsTag = 6;

    private static readonly SectionRules OwnRules = new()
    {
        CommandType = ShareCommand.Type,
        Tags = [DeliveriesTag, AcknowledgementsTag],
        CompactionRemovesCommands = true,
        IsBackedUp = true,
    };

    public SectionRules Rules => OwnRules;

    public bool IsUsed => Table.IsUsed;

    public long SnapshotBytes => Table.SnapshotBytes + Acknowledgements.SnapshotBytes;

    internal ShareTable Table { get; } = new();

    internal AcknowledgementSizes Acknowledgements { get; } = new();

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        // New records follow a leader's first entry. The records of a restored log precede it, and the state of the
        // snapshot before them already covers them.
        if (entry.Kind == EntryKind.NoOp)
            Table.LimitTo(entry.BaseOffset);
        if (entry.Kind != EntryKind.Command)
            return;
        if (payload is [TrimCommand.Type, ..])
            Acknowledgements.Trim(TrimCommand.Read(payload));
        else if (payload is [ShareCommand.Type, ..])
            Table.Replay(payload);

        // Version 2 proves that every replica can read a snapshot with the sizes.
        if (payload is [ShareCommand.Type, ShareCommand.Version2, ..])
            Acknowledgements.Add(entry.Index, entry.BaseOffset, PartitionLog.EntryHeaderBytes + payload.Length);
    }

    public void Committed(LogIndex index) { }

    public byte[]? ToCheckpoint() => IsUsed ? Table.ToCheckpoint() : null;

    public void WriteSnapshot(IBufferWriter<byte> output)
    {
        output.WritePart(DeliveriesTag, Table.ToCheckpoint());
        if (Acknowledgements.SnapshotBytes == 0)
            return;
        output.BeginPart(AcknowledgementsTag, Acknowledgements.SnapshotBytes);
        Acknowledgements.WriteTo(output);
    }

    public void Clear()
    {
        Table.Clear();
        Acknowledgements.Clear();
    }

    public void Restore(LogIndex lastIndex, byte tag, ReadOnlySpan<byte> part)
    {
        if (tag == DeliveriesTag)
            Table.Replay(part);
        else
            Acknowledgements.Restore(part);
    }
}
