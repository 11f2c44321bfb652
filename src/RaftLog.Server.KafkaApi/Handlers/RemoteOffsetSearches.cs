using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>
/// Extends the timestamp searches of one ListOffsets request to the records that are only in the object store.
/// </summary>
internal sealed class RemoteOffsetSearches(TimeProvider time)
{
    /// <summary>Less than the request timeout of clients, so that the other partitions' results still arrive.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly List<Task> _searches = [];

    /// <summary>Completes when every row is final.</summary>
    internal Task Completion => Task.WhenAll(_searches);

    /// <param name="timestampMs">The timestamp to find; null for the largest.</param>
    /// <param name="row">The result from the local log, which an evicted record replaces.</param>
    internal void Add(Partition partition, long? timestampMs, ListOffsetsResponse.ListOffsetsPartitionResponse row)
    {
        if (partition.Tiering is { HasEvictedRecords: true } tiering)
            _searches.Add(
                UpdateAsync(
                    row,
                    timestampMs is { } wantedMs
                        ? tiering.FindByTimestampAsync(wantedMs)
                        : tiering.FindMaxTimestampAsync(row.Timestamp)
                )
            );
    }

    private async Task UpdateAsync(ListOffsetsResponse.ListOffsetsPartitionResponse row, Task<TimestampLookup?> search)
    {
        try
        {
            if (await search.WaitAsync(Timeout, time) is { } found)
                (row.Offset, row.Timestamp, row.LeaderEpoch) = (
                    found.Offset.Value,
                    found.TimestampMs,
                    found.LeaderEpoch.Value
                );
        }
        catch (Exception e) when (e is ObjectStoreException or TimeoutException)
        {
            (row.ErrorCode, row.Offset, row.Timestamp, row.LeaderEpoch) = (ErrorCode.KafkaStorageError, -1, -1, -1);
        }
    }
}
