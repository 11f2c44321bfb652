using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>A batch that was fetched; valid until the next one is asked for.</summary>
/// <param name="Passage">What it is part of.</param>
/// <param name="Cursor">The cursor that brought it.</param>
/// <param name="Batch">Its bytes, and which of its records are wanted.</param>
internal readonly record struct ReadyBatch(Passage Passage, PartitionCursor Cursor, FetchedBatch Batch)
{
    /// <summary>False when the consumer was moved, or has lost the partition.</summary>
    internal bool IsWanted => !Passage.IsOver && ReferenceEquals(Passage.Cursor, Cursor);
}
