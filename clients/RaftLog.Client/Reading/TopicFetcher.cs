using System.Runtime.CompilerServices;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Reading;

/// <summary>
/// Fetches a topic's batches from leaders or preferred followers. Keeps one fetch in flight per broker while the caller
/// processes the previous response. Not thread-safe.
/// </summary>
internal sealed class TopicFetcher(ClientCore client, ConnectionSet connections, string topic, FetchLimits limits)
{
    private readonly FetchSessions _sessions = new(client, connections);
    private readonly List<Fetch<PartitionCursor>> _fetches = [];
    private readonly List<FetchedBatch> _batches = [];
    private RetryDeadline? _leaderLookupBackoff;
    private Task? _leaderLookup;
    private PartitionCursor[] _cursors = [];
    private Guid _topicId;
    private Position _from = Position.Earliest;

    /// <summary>
    /// Called with a partition's next offset once all earlier batches are consumed. The offset skips transaction
    /// markers and aborted records.
    /// </summary>
    internal Action<int, long>? OnReached { get; init; }

    /// <summary>Reads whole batches from a start position up to an optional end position.</summary>
    /// <exception cref="RaftLogException">
    /// All fetches failed for the whole call timeout, or a partition has a non-retriable error.
    /// </exception>
    internal async IAsyncEnumerable<FetchedBatch> ReadAsync(
        Position from,
        Position? until,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await CreateCursorsAsync(from, until, ct).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        RetryDeadline? retryDeadline = null;
        try
        {
            while (!Array.TrueForAll(_cursors, static c => c.IsAtEnd))
            {
                ThrowIfRecreated();
                var problem = StartFetches(end.Token) ? null : new Problem(ErrorCode.LeaderNotAvailable);
                if (problem is null)
                {
                    if (await NextAsync().ConfigureAwait(false) is not { } fetch)
                    {
                        ct.ThrowIfCancellationRequested();
                        continue;
                    }

                    using var response = await fetch.TryGetAsync().ConfigureAwait(false);
                    _batches.Clear();
                    problem = response is null
                        ? fetch.Problem
                        : await HandleResponseAsync(fetch, response.Body, ct).ConfigureAwait(false);
                    if (problem is null)
                        StartFetches(end.Token);
                    foreach (var batch in _batches)
                        yield return batch;
                    foreach (var cursor in fetch.Cursors)
                        OnReached?.Invoke(cursor.Partition, Math.Min(cursor.Next, cursor.End));
                }

                if (problem is null)
                {
                    retryDeadline = null;
                    continue;
                }

                if (problem.Code == ErrorCode.UnknownTopicOrPartition && client.Metadata.View.IsMissing(topic))
                    problem = ClusterMetadata.NoSuchTopic(topic);
                retryDeadline ??= client.NewCallDeadline($"Reading topic {topic}");
                if (!problem.MayBeTransient)
                    throw retryDeadline.Failure(problem);
                await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
                await client.Metadata.RefreshAsync().WaitAsync(ct).ConfigureAwait(false);
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            foreach (var fetch in _fetches)
                fetch.Abandon();
            _fetches.Clear();
            await _sessions.CloseAsync().ConfigureAwait(false);
        }
    }

    private async Task CreateCursorsAsync(Position from, Position? until, CancellationToken ct)
    {
        var view = await client.Metadata.GetCurrentTopicAsync(topic, mayCreate: false, ct).ConfigureAwait(false);
        List<int> partitions = [.. Enumerable.Range(0, view.Partitions.Length)];
        _topicId = view.Id;
        var ends = until is null
            ? null
            : await OffsetLookup
                .FindAsync(client, topic, until, ct, partitions, limits.Isolation)
                .ConfigureAwait(false);
        var starts = await OffsetLookup
            .FindAsync(client, topic, from, ct, partitions, limits.Isolation)
            .ConfigureAwait(false);
        _cursors =
        [
            .. starts.Select(s => new PartitionCursor(
                s.Key,
                s.Value,
                ends is null ? long.MaxValue : ends.GetValueOrDefault(s.Key)
            )),
        ];
        _from = from;
        if (ends is not null)
            await CheckStartsAsync(ends, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Throws if a start offset is beyond the log end, as after a topic is recreated. A partition that starts past its
    /// end position is never fetched, so no broker would report the error.
    /// </summary>
    private async Task CheckStartsAsync(Dictionary<int, long> ends, CancellationToken ct)
    {
        List<int> beyondEnd =
        [
            .. _cursors.Where(c => c.Next > c.End && ends.ContainsKey(c.Partition)).Select(static c => c.Partition),
        ];
        if (beyondEnd.Count == 0)
            return;
        var logEnds = await OffsetLookup.FindAsync(client, topic, Position.End, ct, beyondEnd).ConfigureAwait(false);
        if (Array.Find(_cursors, c => logEnds.TryGetValue(c.Partition, out var end) && c.Next > end) is not { } lost)
            return;
        throw client
            .NewCallDeadline($"Reading topic {topic}")
            .Failure(new Problem(ErrorCode.OffsetOutOfRange, null, Describe(lost, ErrorCode.OffsetOutOfRange)));
    }

    private void ThrowIfRecreated()
    {
        if (!client.Metadata.View.IsRecreated(topic, _topicId))
            return;
        var problem = new Problem(
            ErrorCode.OffsetOutOfRange,
            Detail: "The topic was deleted and created again.",
            Remedy: "Discard the offsets of the old topic, and read from Position.Earliest."
        );
        throw new RaftLogException($"Reading topic {topic}", problem, TimeSpan.Zero);
    }

    /// <summary>
    /// Ensures one in-flight fetch per leader with unfinished partitions. Returns false if no fetch is in flight.
    /// </summary>
    private bool StartFetches(CancellationToken ct)
    {
        var view = client.Metadata.View;
        var isLeaderMissing = false;
        foreach (var cursor in _cursors)
        {
            if (cursor.IsAtEnd || cursor.IsFetching)
                continue;
            if (!_sessions.TryGetSource(view, new TopicPartition(topic, cursor.Partition), out var leader))
                isLeaderMissing = true;
            else if (!HasFetchInFlight(leader))
                StartFetch(view, leader, ct);
        }

        if (!isLeaderMissing)
            _leaderLookupBackoff = null;
        else if (_fetches.Count > 0)
            _leaderLookup ??= LookUpLeadersAsync(ct);
        return _fetches.Count > 0;
    }

    private bool HasFetchInFlight(BrokerAddress leader)
    {
        foreach (var fetch in _fetches)
        {
            if (fetch.Leader == leader)
                return true;
        }

        return false;
    }

    private void StartFetch(ClusterView view, BrokerAddress leader, CancellationToken ct)
    {
        PartitionCursor[] cursors =
        [
            .. _cursors
                .Where(c =>
                    !c.IsAtEnd
                    && !c.IsFetching
                    && _sessions.TryGetSource(view, new TopicPartition(topic, c.Partition), out var current)
                    && current == leader
                )
                .OrderBy(static c => c.Rotation.Order),
        ];
        foreach (var cursor in cursors)
            cursor.IsFetching = true;
        _fetches.Add(
            _sessions.Start(
                leader,
                cursors,
                c => new FetchPosition(new TopicPartition(topic, c.Partition), _topicId, c.Next),
                limits,
                ct
            )
        );
    }

    /// <summary>
    /// Refreshes the metadata for leaderless partitions after a backoff, while the other partitions are read.
    /// </summary>
    private async Task LookUpLeadersAsync(CancellationToken ct)
    {
        _leaderLookupBackoff ??= new RetryDeadline($"Reading topic {topic}", TimeSpan.MaxValue, client.Options);
        await _leaderLookupBackoff.BackOffAsync(new Problem(ErrorCode.LeaderNotAvailable), ct).ConfigureAwait(false);
        await client.Metadata.RefreshAsync().WaitAsync(ct).ConfigureAwait(false);
    }

    /// <summary>Waits for a fetch to finish. Returns null if the metadata refresh finishes first.</summary>
    private async Task<Fetch<PartitionCursor>?> NextAsync()
    {
        if (_leaderLookup is null && _fetches.Count == 1)
            await ((Task)_fetches[0].Response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        else
            await Task.WhenAny([
                    .. _fetches.Select(static Task (f) => f.Response),
                    .. _leaderLookup is null ? [] : (Task[])[_leaderLookup],
                ])
                .ConfigureAwait(false);
        if (_leaderLookup is { IsCompleted: true })
        {
            _leaderLookup = null;
            return null;
        }

        // Find does not return null: at least one fetch has completed.
        var fetch = _fetches.Find(static f => f.Response.IsCompleted)!;
        _fetches.Remove(fetch);
        foreach (var cursor in fetch.Cursors)
            cursor.IsFetching = false;
        return fetch;
    }

    /// <summary>Extracts the batches from a response and advances the cursors past them.</summary>
    /// <returns>The error of a failed partition, or null.</returns>
    private async ValueTask<Problem?> HandleResponseAsync(
        Fetch<PartitionCursor> fetch,
        FetchResponse response,
        CancellationToken ct
    )
    {
        if (response.ErrorCode != ErrorCode.None)
            return new Problem(response.ErrorCode, fetch.Leader.ToString());
        Problem? problem = null;
        foreach (var (index, partition) in fetch.Rows)
        {
            var cursor = fetch.Cursors[index];
            if (partition.ErrorCode == ErrorCode.None)
                problem = cursor.ReadBatches(partition, _batches, fetch.Leader) ?? problem;
            else if (
                partition.ErrorCode != ErrorCode.OffsetOutOfRange
                || !await SkipDeletedAsync(cursor, ct).ConfigureAwait(false)
            )
                problem = new Problem(
                    Problem.ByName(partition.ErrorCode),
                    fetch.Leader.ToString(),
                    Describe(cursor, partition.ErrorCode)
                );
        }

        return problem;
    }

    /// <summary>
    /// Skips records deleted by retention if the read started at Earliest. Returns false for other start positions, and
    /// after a truncation, where restarting would duplicate records.
    /// </summary>
    private async Task<bool> SkipDeletedAsync(PartitionCursor cursor, CancellationToken ct)
    {
        if (!_from.IsEarliest(cursor.Partition))
            return false;
        var starts = await OffsetLookup
            .FindAsync(client, topic, Position.Earliest, ct, [cursor.Partition])
            .ConfigureAwait(false);
        if (starts.GetValueOrDefault(cursor.Partition) <= cursor.Next)
            return false;
        cursor.Next = starts[cursor.Partition];
        return true;
    }

    private static string? Describe(PartitionCursor cursor, ErrorCode code) =>
        code == ErrorCode.OffsetOutOfRange
            ? $"Offset {cursor.Next} of partition {cursor.Partition} is out of range: its records were deleted, or it is beyond the log end."
            : null;
}
