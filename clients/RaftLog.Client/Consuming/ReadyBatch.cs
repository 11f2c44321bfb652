using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>A fetched batch, valid until the next batch is requested.</summary>
/// <param name="FetchState">The partition's fetch state.</param>
/// <param name="Cursor">The cursor that fetched the batch.</param>
/// <param name="Batch">The batch's bytes and the offset range to deliver.</param>
internal readonly record struct ReadyBatch(PartitionFetchState FetchState, PartitionCursor Cursor, FetchedBatch Batch)
{
    /// <summary>False after a seek or rewind, or once the partition is no longer owned.</summary>
    internal bool IsCurrent => !FetchState.IsEnded && ReferenceEquals(FetchState.Cursor, Cursor);
}
