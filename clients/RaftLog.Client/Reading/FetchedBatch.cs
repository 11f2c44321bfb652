namespace RaftLog.Client.Reading;

/// <summary>A fetched batch and the offset range to deliver from it. Valid until the next batch is requested.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The first offset to deliver. The batch may start earlier.</param>
/// <param name="End">The exclusive end offset. The batch may extend beyond it.</param>
/// <param name="Bytes">The whole encoded batch.</param>
internal readonly record struct FetchedBatch(int Partition, long From, long End, ReadOnlyMemory<byte> Bytes);
