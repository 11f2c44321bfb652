using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Iterates over one partition in either direction, one fetch at a time.</summary>
/// <param name="request">The admin API request.</param>
/// <param name="query">The record query.</param>
/// <param name="decoder">Decodes records for a search; null if the cluster has no schemas.</param>
/// <param name="topic">The topic.</param>
/// <param name="partition">The partition.</param>
/// <param name="log">The readable offset range; the end is exclusive.</param>
/// <param name="position">See <see cref="Position"/>.</param>
/// <param name="boundMs">The timestamp by which the cursor sorts before its first fetch; null to sort first.</param>
internal sealed class RecordCursor(
    ApiRequest request,
    RecordQuery query,
    TypedRecordDecoder? decoder,
    TopicImage topic,
    int partition,
    (long Start, long End) log,
    long position,
    long? boundMs
)
{
    private const int WholeRecordsFetchBytes = 256 << 10;

    private readonly Queue<StoredRecord> _found = [];

    /// <summary>The boundary between scanned and unscanned offsets.</summary>
    private long _scanBoundary = Math.Clamp(position, log.Start, Math.Max(log.Start, log.End));

    private long _lastScannedTimestamp = boundMs ?? (query.IsNewestFirst ? long.MaxValue : long.MinValue);

    /// <summary>The number of offsets that the next backward step covers.</summary>
    private long _stride = query.Limit;

    internal int Partition => partition;

    /// <summary>
    /// The resume position: the next offset to return, or that offset plus one when reading backwards.
    /// </summary>
    internal long Position =>
        _found.TryPeek(out var next) ? next.Offset.Value + (query.IsNewestFirst ? 1 : 0) : _scanBoundary;

    /// <summary>The timestamp of the next buffered record, or else of the last scanned record.</summary>
    internal long Timestamp => _found.TryPeek(out var next) ? next.Timestamp.Value : _lastScannedTimestamp;

    internal bool HasRecord => _found.Count > 0;

    internal bool IsDone => !HasRecord && (query.IsNewestFirst ? _scanBoundary <= log.Start : _scanBoundary >= log.End);

    /// <summary>True if the leader has withheld the next records, for example because of a quota.</summary>
    internal bool IsWithheld { get; private set; }

    internal long ScannedRecords { get; private set; }

    internal long ScannedBytes { get; private set; }

    /// <summary>Reads the whole records of a range, in offset order.</summary>
    /// <exception cref="ApiException">The records cannot be read right now.</exception>
    internal static async IAsyncEnumerable<StoredRecord> ReadAllAsync(
        ApiRequest request,
        TopicImage topic,
        int partition,
        LogRange range,
        bool isReadCommitted
    )
    {
        var query = RecordQuery.OfWholeRecords(isReadCommitted);
        var cursor = new RecordCursor(
            request,
            query,
            null,
            topic,
            partition,
            (range.Start, range.End),
            range.Start,
            null
        );
        while (!cursor.IsDone)
        {
            if (cursor.HasRecord)
                yield return cursor.Take();
            else
                await cursor.AdvanceAsync(WholeRecordsFetchBytes);
        }
    }

    internal StoredRecord Take() => _found.Dequeue();

    /// <summary>Scans the next range of records. Always makes progress.</summary>
    /// <exception cref="ApiException">The records cannot be read right now.</exception>
    internal async Task AdvanceAsync(int fetchBytes)
    {
        var window = query.IsNewestFirst
            ? await StepBackAsync(fetchBytes)
            : await FetchAsync(_scanBoundary, log.End, fetchBytes);
        foreach (var record in query.IsNewestFirst ? window.Found.Reverse() : window.Found)
            _found.Enqueue(record);
        _scanBoundary = query.IsNewestFirst ? window.Start : window.End;
        _lastScannedTimestamp = window.LastScannedTimestamp ?? _lastScannedTimestamp;
        ScannedRecords += window.Records;
    }

    /// <summary>
    /// Fetches only read forwards, so a backward step estimates how many offsets fit in one fetch. A step of one offset
    /// always fits.
    /// </summary>
    private async Task<RecordWindow> StepBackAsync(int fetchBytes)
    {
        while (true)
        {
            var from = Math.Max(log.Start, _scanBoundary - _stride);
            var window = await FetchAsync(from, _scanBoundary, fetchBytes);
            if (window.End < _scanBoundary)
            {
                _stride = Math.Max(1, (window.End - from) / 2);
                continue;
            }

            if (window.Bytes < fetchBytes / 4 && window.Found.Count < query.Limit)
                _stride = Math.Min(_stride, long.MaxValue / 4) * 3;
            return window;
        }
    }

    private async Task<RecordWindow> FetchAsync(long from, long end, int fetchBytes)
    {
        var fetchRequest = new FetchRequest
        {
            IsolationLevel = (sbyte)(query.IsReadCommitted ? 1 : 0),
            MaxBytes = fetchBytes,
            Topics =
            [
                new()
                {
                    Topic = topic.Name,
                    Partitions =
                    [
                        new()
                        {
                            Partition = partition,
                            FetchOffset = from,
                            PartitionMaxBytes = fetchBytes,
                        },
                    ],
                },
            ],
        };
        var response = await request.QueryAsync<FetchResponse>(
            Leaders.Require(request, topic, partition),
            fetchRequest,
            version: 12
        );
        var failure = $"{topic.Name}-{partition} cannot be read at offset {from}";
        if (response.ErrorCode != ErrorCode.None)
            throw ApiException.Of(response.ErrorCode, failure);
        if (response.Responses is not [{ Partitions: [var fetched] }])
        {
            IsWithheld = true;
            throw ApiException.Of(
                ErrorCode.OffsetNotAvailable,
                failure,
                "the fetch was throttled by a quota, or the broker or its object store is overloaded. Retry the request."
            );
        }

        if (fetched.ErrorCode != ErrorCode.None)
            throw ApiException.Of(fetched.ErrorCode, failure);

        var window = new RecordWindow(query, decoder, partition, from, end);
        await window.ScanAsync(fetched, log.Start, request.Services.DecompressedBytesMax);
        ScannedBytes += window.Bytes;
        return window.End > from
            ? window
            : throw ApiException.Of(
                ErrorCode.OffsetNotAvailable,
                failure,
                "the leader has just changed. Retry the request."
            );
    }
}
