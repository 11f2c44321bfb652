using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>A position between two entries: the index and base offset of the later entry.</summary>
internal readonly record struct EntryBoundary(LogIndex Index, Offset Offset)
{
    internal static EntryBoundary Before(in LogEntry entry) => new(entry.Index, entry.BaseOffset);

    internal static EntryBoundary After(in LogEntry entry) => new(entry.LastIndex + 1, entry.EndOffset);

    internal static EntryBoundary Read(BinaryReader reader) => new(reader.ReadIndex(), reader.ReadOffset());

    internal void Write(BinaryWriter writer) => writer.WriteNumbers(Index.Value, Offset.Value);
}
