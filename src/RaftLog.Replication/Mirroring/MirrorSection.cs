using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.State;

namespace RaftLog.Replication.Mirroring;

/// <summary>The mirror's part of the replicated state (ADR 0041).</summary>
internal sealed class MirrorSection : IStateSection
{
    /// <summary>Holds a <see cref="MirrorCommand"/>.</summary>
    internal const byte Tag = 7;

    // A restored topic is no mirror, so its partitions complete their promotion.
    private static readonly SectionRules OwnRules = new()
    {
        CommandType = MirrorCommand.Type,
        Tags = [Tag],
        CompactionRemovesCommands = true,
        IsBackedUp = true,
    };

    private volatile MirrorState _state = MirrorState.None;

    public SectionRules Rules => OwnRules;

    public bool IsUsed => _state.Phase != MirrorPhase.None;

    public long SnapshotBytes => IsUsed ? MirrorCommand.FixedBytes + _state.Failure.Length : 0;

    /// <summary>The state, including uncommitted commands. Thread-safe.</summary>
    internal MirrorState State => _state;

    /// <summary>The last copied batch that compaction has not changed.</summary>
    internal BatchFingerprint LastBatch { get; private set; }

    /// <summary>The offset below which the source's compaction may have left gaps.</summary>
    internal Offset GapsEnd =>
        !_state.HasGaps ? Offset.Zero
        : _state.Phase < MirrorPhase.Promoting ? new(long.MaxValue)
        : _state.CopiedEnd;

    /// <summary>
    /// True while only the mirror may change the partition's offsets. The log overrules the topic's settings, because
    /// this broker's metadata may lag behind a promotion.
    /// </summary>
    internal bool IsReadOnly(bool isTopicMirrored, Offset logEndOffset) =>
        _state.AwaitsPromotion || (isTopicMirrored && !IsUsed && logEndOffset == Offset.Zero);

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.Kind == EntryKind.Command && payload is [MirrorCommand.Type, ..])
            Restore(entry.LastIndex, Tag, payload);
        else if (entry.Kind == EntryKind.Data && _state.Phase == MirrorPhase.Copying)
            LastBatch = BatchFingerprint.Of(new RecordBatchHeader(payload)) ?? LastBatch;
    }

    public void Committed(LogIndex index) { }

    public byte[]? ToCheckpoint() => IsUsed ? CommandFor(_state) : null;

    public void WriteSnapshot(IBufferWriter<byte> output) => output.WritePart(Tag, CommandFor(_state));

    public void Clear() => (_state, LastBatch) = (MirrorState.None, default);

    public void Restore(LogIndex lastIndex, byte tag, ReadOnlySpan<byte> part) =>
        (_state, LastBatch) = MirrorCommand.Read(part);

    internal byte[] CommandFor(MirrorState state) => new MirrorCommand(state, LastBatch).ToBytes();
}
