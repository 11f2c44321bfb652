using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Replication.State;

namespace RaftLog.Replication.Shares;

/// <summary>The share groups' delivery state, as a part of the replicated state.</summary>
internal sealed class ShareSection : IStateSection
{
    /// <summary>Holds a <see cref="ShareCommand"/> with the whole delivery state.</summary>
    internal const byte DeliveriesTag = 4;

    private static readonly SectionRules OwnRules = new()
    {
        CommandType = ShareCommand.Type,
        Tags = [DeliveriesTag],
        CompactionRemovesCommands = true,
        IsBackedUp = true,
    };

    public SectionRules Rules => OwnRules;

    public bool IsUsed => Table.IsUsed;

    public long SnapshotBytes => Table.SnapshotBytes;

    internal ShareTable Table { get; } = new();

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        // New records follow a leader's first entry. The records of a restored log precede it, and the state of the
        // snapshot before them already covers them.
        if (entry.Kind == EntryKind.NoOp)
            Table.LimitTo(entry.BaseOffset);
        if (entry.Kind == EntryKind.Command && payload is [ShareCommand.Type, ..])
            Table.Replay(payload);
    }

    public void Committed(LogIndex index) { }

    public byte[]? ToCheckpoint() => IsUsed ? Table.ToCheckpoint() : null;

    public void WriteSnapshot(IBufferWriter<byte> output) => output.WritePart(DeliveriesTag, Table.ToCheckpoint());

    public void Clear() => Table.Clear();

    public void Restore(LogIndex lastIndex, byte tag, ReadOnlySpan<byte> part) => Table.Replay(part);
}
