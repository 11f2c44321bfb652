using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>
/// Builds a page of records by merging one <see cref="RecordCursor"/> per partition. The page token holds the
/// <see cref="ScanProgress"/>, so paging returns every record once and preserves the order within each partition.
/// </summary>
/// <remarks>
/// A wide scan has more partitions than a token has positions. It starts a partition only while the token has room, so
/// further partitions wait until others are finished.
/// </remarks>
internal sealed class RecordBrowser
{
    /// <summary>A page ends when the JSON of its decoded records has reached this length.</summary>
    private const int JsonLengthMax = 8 << 20;

    private static readonly TimeSpan ScanTimeMax = TimeSpan.FromSeconds(5);

    private readonly ApiRequest _request;
    private readonly RecordQuery _query;
    private readonly TopicImage _topic;
    private readonly TypedRecordDecoder? _decoder;
    private readonly bool _isWide;
    private readonly bool _isFirstPage;
    private readonly List<(Gap Gap, ApiException Problem)> _failures = [];
    private ScanProgress _progress;
    private bool _isMerged = true;

    private RecordBrowser(ApiRequest request)
    {
        _topic = request.Topic(request.Name, ApiKey.Fetch, AclOperation.Read);
        (_request, _query) = (request, RecordQuery.Of(request));
        _decoder = TypedRecordDecoder.For(request, _query);
        var token = Paging.ReadToken(request.Text(Paging.Token), _query.Order);
        (_progress, _isFirstPage) = (ScanProgress.Parse(token, _topic.Partitions.Length), token is null);
        _isWide = _query.Partition is null && _topic.Partitions.Length > ScanProgress.PositionsMax;
    }

    internal static Task<RecordPage> ListAsync(ApiRequest request) => new RecordBrowser(request).ListAsync();

    private async Task<RecordPage> ListAsync()
    {
        var cursors = await OpenAsync();
        cursors.ForEach(cursor => SaveProgress(cursor, hasMoved: false));
        var open = cursors.ToList();
        var (records, stop) = await MergeAsync(cursors, open);
        var scanned = cursors.Sum(static cursor => cursor.ScannedRecords);

        // Withheld records can be read later, so the next page must try again.
        var isWithheld = cursors.Exists(static cursor => cursor.IsWithheld);
        var isAtEnd = !isWithheld && open.TrueForAll(static cursor => cursor.IsDone);

        // Unavailable partitions can also take all of the token's room, and then the next page would be this page.
        var isStuck = isWithheld ? scanned == 0 : open.Count == 0 || (!isAtEnd && stop == ScanStop.Limit);
        if (records.Count == 0 && _failures.Count > 0 && isStuck)
            throw _failures[0].Problem;
        if (isWithheld && stop == ScanStop.Limit && records.Count < _query.Limit)
            stop = ScanStop.Time;
        return new RecordPage(
            records,
            scanned,
            cursors.Sum(static cursor => cursor.ScannedBytes),
            isAtEnd ? ScanStop.End : stop,
            isAtEnd ? null : Paging.WriteToken(_query.Order, _progress.Format()),
            [.. _failures.Select(static failure => failure.Gap).Union(_decoder?.Gaps ?? [])],
            _isMerged
        );
    }

    private void SaveProgress(RecordCursor cursor, bool hasMoved)
    {
        if (_isWide && cursor.IsDone)
        {
            _progress.Positions.Remove(cursor.Partition);
            _progress.Finished.Add(cursor.Partition);
        }
        else if (!_isWide || hasMoved)
        {
            _progress.Positions[cursor.Partition] = cursor.Position;
        }
    }

    /// <summary>Opens a cursor for each unfinished partition whose leader responds.</summary>
    private async Task<List<RecordCursor>> OpenAsync()
    {
        List<int> partitions = _query.Partition is { } one
            ? [ApiRequest.PartitionOf(_topic, one)]
            : [.. Enumerable.Range(0, _topic.Partitions.Length).Except(_progress.Finished)];
        var (back, timeMs) = (_query.IsNewestFirst ? 1 : 0, _query.TimeMs ?? _progress.HorizonMs);
        var starts = await OffsetsAtAsync(Leaders.Earliest);
        var ends = await OffsetsAtAsync(Leaders.Latest);
        var timed = timeMs is { } time ? await OffsetsAtAsync(time + back) : null;
        var bounds = _isWide
            ? await FindBoundsAsync(partitions.FindAll(each => starts[each] < ends[each]), timeMs)
            : [];
        return partitions.ConvertAll(partition =>
        {
            var (start, end) = (starts[partition], ends[partition]);
            var first = timed?[partition] switch
            {
                null => _query.Offset + back ?? (_query.IsNewestFirst ? end : start),
                < 0 => end,
                { } offset => offset,
            };
            return new RecordCursor(
                _request,
                _query,
                _decoder,
                _topic,
                partition,
                (start, end),
                _progress.Positions.GetValueOrDefault(partition, first),
                bounds.TryGetValue(partition, out var bound) ? bound : null
            );
        });

        async Task<Dictionary<int, long>> OffsetsAtAsync(long timestamp)
        {
            var (offsets, failures) = await Leaders.ListOffsetsAsync(
                _request,
                _topic,
                partitions,
                timestamp,
                _query.IsReadCommitted
            );
            _failures.AddRange(failures);
            partitions.RemoveAll(partition => !offsets.ContainsKey(partition));
            return offsets;
        }
    }

    /// <summary>
    /// Finds the timestamp at which each partition enters the merge, so that a page fetches only from the partitions
    /// that contribute to it. A partition without a bound is fetched first. Also sets the horizon on the first page.
    /// </summary>
    private async Task<Dictionary<int, long>> FindBoundsAsync(List<int> partitions, long? timeMs)
    {
        var (timestamps, _) = await Leaders.ListOffsetsAsync(
            _request,
            _topic,
            partitions,
            _query.IsNewestFirst ? Leaders.MaxTimestamp : timeMs ?? 0,
            select: static row => row.Timestamp
        );
        var bounds = timestamps.Where(static each => each.Value is >= 0 and < long.MaxValue).ToDictionary();
        if (!_query.IsNewestFirst)
            return bounds;
        if (timeMs is { } limit)
            return bounds.ToDictionary(static each => each.Key, each => Math.Min(each.Value, limit));
        if (_isFirstPage && _failures.Count == 0 && bounds.Count > 0 && bounds.Count == partitions.Count)
            _progress = _progress with { HorizonMs = bounds.Values.Max() };
        return bounds;
    }

    /// <summary>
    /// Merges by timestamp: the cursor that sorts first either yields a record or fetches more. Once the byte or time
    /// budget is spent, buffered records are returned without waiting for the other cursors, so every page makes
    /// progress.
    /// </summary>
    /// <param name="all">All cursors.</param>
    /// <param name="open">The cursors that have not failed.</param>
    private async Task<(List<StoredRecord> Records, ScanStop Stop)> MergeAsync(
        List<RecordCursor> all,
        List<RecordCursor> open
    )
    {
        var time = _request.Services.Time;
        var started = time.GetTimestamp();
        var fetchBytes = (int)
            Math.Clamp(
                _query.ScanBytesMax / (4 * Math.Max(1, all.Count)),
                16 << 10,
                _query.IsFiltered ? 1 << 20 : 256 << 10
            );
        List<StoredRecord> records = [];
        ScanStop? exhaustedBudget = null;
        var jsonLength = 0;
        var bitmapEnd = _progress.FirstUnfinished + ScanProgress.BitmapPartitions;
        while (records.Count < _query.Limit)
        {
            var unfinished = open.Where(static cursor => !cursor.IsDone);
            var next = FirstOf(
                unfinished.Where(cursor => FitsToken(cursor) && (exhaustedBudget is null || cursor.HasRecord))
            );
            if (next is null)
                return (records, exhaustedBudget ?? ScanStop.Limit);

            // Also before a fetch: a deferred partition can have matches while the scanned partitions have none.
            _isMerged &= FirstOf(unfinished)?.Timestamp == next.Timestamp;
            var position = next.Position;
            if (next.HasRecord)
            {
                records.Add(_decoder is null ? next.Take() : await _decoder.DecodeAsync(next.Take()));
                SaveProgress(next, hasMoved: true);
                if ((jsonLength += TypedRecordDecoder.JsonLengthOf(records[^1])) >= JsonLengthMax)
                    return (records, ScanStop.ScanBytes);
                if (_decoder is not null && time.GetElapsedTime(started) >= 2 * ScanTimeMax)
                    return (records, ScanStop.Time);
                continue;
            }

            try
            {
                await next.AdvanceAsync(fetchBytes);
                SaveProgress(next, hasMoved: next.Position != position);
            }
            catch (ApiException e)
            {
                _failures.Add((new Gap(null, e.Message), e));
                open.Remove(next);
            }

            if (all.Sum(static cursor => cursor.ScannedBytes) >= _query.ScanBytesMax)
                exhaustedBudget = ScanStop.ScanBytes;
            else if (time.GetElapsedTime(started) >= ScanTimeMax)
                exhaustedBudget = ScanStop.Time;
        }

        return (records, ScanStop.Limit);

        bool FitsToken(RecordCursor cursor) =>
            _progress.Positions.ContainsKey(cursor.Partition)
            || (_progress.Positions.Count < ScanProgress.PositionsMax && cursor.Partition < bitmapEnd);
    }

    /// <summary>
    /// Returns the cursor that sorts first. A wide scan breaks ties in favour of a buffered record, to save fetches.
    /// </summary>
    private RecordCursor? FirstOf(IEnumerable<RecordCursor> cursors) =>
        _query.IsNewestFirst
            ? cursors.MaxBy(cursor => (cursor.Timestamp, _isWide && cursor.HasRecord))
            : cursors.MinBy(cursor => (cursor.Timestamp, _isWide && !cursor.HasRecord));
}
