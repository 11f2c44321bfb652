using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Fetches a consumer's partitions from their leaders. Keeps one fetch in flight per leader while the application processes the previous response.
/// The set of partitions may change between calls. Not thread-safe.
/// </summary>
internal sealed class ConsumerFetcher(RaftLogClient client, ConnectionSet connections, ConsumerSettings settings, CancellationToken closing)
{
    /// <summary>The longest wait of a fetch while a partition waits for room in its lane: that partition cannot join a fetch that is in flight.</summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(25);

    private readonly ILogger _log = ConsumerLog.Of(client);
    private readonly FetchSessions _sessions = new FetchSessions(client, connections).CloseOn(closing);
    private readonly List<Fetch<Part>> _fetches = [];
    private readonly Queue<ReadyBatch> _ready = new();
    private readonly List<PartitionFetchState> _blocked = [];
    private readonly List<FetchedBatch> _batches = [];
    private readonly Dictionary<OwnedPartition, Task<Dictionary<int, long>>> _starts = [];
    private PooledResponse<FetchResponse>? _answer;
    private Task? _repair;
    private RetryDeadline? _retryDeadline;
    private bool _worksElsewhere;

    /// <summary>When the first fetch failed since the last successful one. An outage can span several periods of <see cref="_retryDeadline"/>.</summary>
    private long? _failingSince;

    /// <summary>True once a fetch has succeeded for some partition.</summary>
    private bool _hasFetched;

    /// <summary>Takes the next fetched batch that is still deliverable.</summary>
    internal bool TryTake(out ReadyBatch batch)
    {
        while (_ready.TryDequeue(out batch))
        {
            if (!batch.IsWanted) continue;
            if (!batch.FetchState.Partition.IsPaused) return true;

            // Refetch the batch after the partition is resumed.
            batch.FetchState.Rewind(batch.Batch.From);
        }

        return false;
    }

    /// <summary>Takes the next batch if it follows the given batch in its partition.</summary>
    internal bool TryTakeMore(ref ReadyBatch batch)
    {
        if (!_ready.TryPeek(out var next) || !ReferenceEquals(next.Cursor, batch.Cursor) || !next.IsWanted) return false;
        batch = _ready.Dequeue();
        return true;
    }

    /// <summary>Starts fetches and waits for a response or another event. Call it when no fetched batch is left.</summary>
    /// <param name="partitions">The owned partitions.</param>
    /// <param name="news">Ends the wait when there is something else to do.</param>
    /// <param name="reader">Cancels work that only this call needs.</param>
    /// <param name="ct">Cancels background work that outlives this call.</param>
    /// <exception cref="RaftLogException">All fetches failed for the whole call timeout, or a partition has a non-retriable error.</exception>
    internal async Task AdvanceAsync(IEnumerable<OwnedPartition> partitions, Task news, CancellationToken reader, CancellationToken ct)
    {
        Release();
        StartFetches(partitions, ct);
        var tasks = new List<Task>(_fetches.Count + 2) { news };
        if (_repair is not null) tasks.Add(_repair);
        foreach (var fetch in _fetches) tasks.Add(fetch.Answer);
        tasks.AddRange(_starts.Values);
        await Task.WhenAny(tasks).ConfigureAwait(false);
        await TakeStartsAsync().ConfigureAwait(false);
        if (_repair is { IsCompleted: true }) await EndRepairAsync().ConfigureAwait(false);
        if (!TryGetFinished(out var finished)) return;

        _answer = await finished.TryGetAsync().ConfigureAwait(false);
        if (_answer is null || _answer.Body.ErrorCode != ErrorCode.None)
        {
            var problem = _answer is null ? finished.Problem! : new Problem(_answer.Body.ErrorCode, finished.Leader.ToString()); // set on failure
            foreach (var part in finished.Cursors) Block(part.FetchState, problem, ct);
            return;
        }

        await TakeAsync(finished, reader, ct).ConfigureAwait(false);
        StartFetches(partitions, ct);
    }

    /// <summary>Discards all fetched data and in-flight fetches.</summary>
    internal void Reset()
    {
        foreach (var fetch in _fetches) fetch.Abandon();
        _fetches.Clear();
        _ready.Clear();
        Release();
    }

    private void Release()
    {
        _answer?.Dispose();
        _answer = null;
    }

    /// <inheritdoc cref="FetchSessions.CloseAsync"/>
    internal Task CloseAsync() => _sessions.CloseAsync();

    private void StartFetches(IEnumerable<OwnedPartition> partitions, CancellationToken ct)
    {
        var idle = new Dictionary<BrokerAddress, List<Part>>();
        var limits = settings.Limits;
        List<OwnedPartition>? unstarted = null;
        foreach (var partition in partitions)
        {
            var fetchState = partition.FetchState;
            if (!partition.HasStart && !partition.IsRevoking && !_starts.ContainsKey(partition)) (unstarted ??= []).Add(partition);
            if (partition.IsPaused || partition.IsRevoking || !partition.IsAnnounced || fetchState.IsBlocked || fetchState.IsFull || fetchState.Cursor.IsFetching) continue;
            if (fetchState.Queued.IsFull)
            {
                if (limits.WaitMax > ShortWait) limits = limits with { WaitMax = ShortWait };
                continue;
            }

            if (!client.Metadata.View.TryGetLeader(partition.Id.Name, out var leader))
            {
                Block(fetchState, new Problem(ErrorCode.LeaderNotAvailable, null, $"{partition.Id.Name} has no leader."), ct);
                continue;
            }

            if (!idle.TryGetValue(leader, out var parts)) idle[leader] = parts = [];
            parts.Add(new Part(fetchState, fetchState.Cursor));
        }

        if (unstarted is not null) LookUpStarts(unstarted, ct);
        foreach (var (leader, parts) in idle)
        {
            if (_fetches.Exists(f => f.Leader == leader)) continue;
            Part[] all = [.. parts.OrderBy(static p => p.Cursor.Rotation.Place)];
            foreach (var (_, cursor) in all) cursor.IsFetching = true;
            _fetches.Add(_sessions.Start(leader, all,
                static p => new FetchPosition(p.FetchState.Partition.Id.Name, p.FetchState.Partition.TopicId, p.Cursor.Next), limits, ct));
        }
    }

    /// <summary>
    /// Starts one lookup per topic and leader. A leaderless partition gets a separate lookup, so that it does not delay the others.
    /// </summary>
    private void LookUpStarts(List<OwnedPartition> partitions, CancellationToken ct)
    {
        var view = client.Metadata.View;
        foreach (var group in partitions.GroupBy(p => (p.Id.Topic, Leaderless: view.TryGetLeader(p.Id.Name, out var leader) ? null : p, leader)))
        {
            var lookup = OffsetLookup.FindAsync(client, group.Key.Topic, settings.StartAt, ct, [.. group.Select(static p => p.Id.Partition)], settings.Limits.Isolation);
            foreach (var partition in group) _starts[partition] = lookup;
        }
    }

    /// <summary>Applies the start offsets found so far. A failed lookup is restarted with the next fetches.</summary>
    private async ValueTask TakeStartsAsync()
    {
        foreach (var (partition, lookup) in _starts)
        {
            if (!lookup.IsCompleted) continue;
            _starts.Remove(partition);
            try
            {
                var starts = await lookup.ConfigureAwait(false);
                if (partition.FetchState is { IsOver: false, Proven: OwnedPartition.UnknownOffset }) partition.MoveTo(starts[partition.Id.Partition]);
            }
            catch (RaftLogException e) when (partition.IsGone || (e.IsRetriable && _hasFetched))
            {
                if (!partition.IsGone) ConsumerLog.PartitionsUnavailable(_log, settings.Group.GroupId, e.Message);
            }
        }
    }

    private bool TryGetFinished([NotNullWhen(true)] out Fetch<Part>? finished)
    {
        finished = _fetches.Find(static f => f.Answer.IsCompleted);
        if (finished is null) return false;
        _fetches.Remove(finished);
        foreach (var (_, cursor) in finished.Cursors) cursor.IsFetching = false;
        return true;
    }

    private async Task TakeAsync(Fetch<Part> fetch, CancellationToken reader, CancellationToken ct)
    {
        foreach (var (index, row) in fetch.Rows)
        {
            var part = fetch.Cursors[index];
            if (part.FetchState.IsOver || !ReferenceEquals(part.FetchState.Cursor, part.Cursor)) continue;
            var code = Problem.ByName(row.ErrorCode);
            var problem = code == ErrorCode.None
                ? Take(part, row, fetch.Leader)
                : new Problem(code, fetch.Leader.ToString(), $"{part.FetchState.Partition.Id.Name} at offset {part.Cursor.Next}: {code.DefaultMessage()}");
            if (problem is null) _worksElsewhere = _hasFetched = true;
            else if (problem.Code != ErrorCode.OffsetOutOfRange || !await TryMoveAsync(part, reader).ConfigureAwait(false)) Block(part.FetchState, problem, ct);
        }

        if (_blocked.Count == 0) _retryDeadline = null;
    }

    private Problem? Take(in Part part, FetchResponse.PartitionData answer, BrokerAddress leader)
    {
        part.FetchState.Partition.EndOffset = settings.Limits.Isolation == Isolation.ReadCommitted ? answer.LastStableOffset : answer.HighWatermark;
        _failingSince = null;
        _batches.Clear();
        var problem = part.Cursor.Take(answer, _batches, leader);
        foreach (var batch in _batches) _ready.Enqueue(new ReadyBatch(part.FetchState, part.Cursor, batch));
        return problem;
    }

    /// <summary>
    /// Resets an out-of-range offset: to the log start offset after retention, or to StartAt after truncation. Returns false if the offset is in
    /// range after all, because a new leader had not caught up.
    /// </summary>
    private async Task<bool> TryMoveAsync(Part part, CancellationToken reader)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(reader, closing);
        var ct = either.Token;
        var partition = part.FetchState.Partition;
        var at = part.Cursor.Next;
        var start = await FindAsync(Position.Earliest).ConfigureAwait(false);
        if (at >= start)
        {
            if (at <= await FindAsync(Position.End).ConfigureAwait(false)) return false;
            start = await FindAsync(settings.StartAt, settings.Limits.Isolation).ConfigureAwait(false);
        }

        // The application may have called seek in the meantime.
        if (part.FetchState.IsOver) return true;
        if (settings.FailOnOffsetOutOfRange) throw new InvalidOffsetException(partition.Id.Name, at);
        ConsumerLog.OffsetGone(_log, settings.Group.GroupId, partition.Id.Name, at, start);
        partition.MoveTo(start);
        return true;

        async Task<long> FindAsync(Position position, Isolation isolation = Isolation.ReadUncommitted) =>
            (await OffsetLookup.FindAsync(client, partition.Id.Topic, position, ct, [partition.Id.Partition], isolation).ConfigureAwait(false))[partition.Id.Partition];
    }

    /// <summary>Suspends fetching of a partition until the metadata is refreshed.</summary>
    private void Block(PartitionFetchState fetchState, Problem problem, CancellationToken ct)
    {
        _retryDeadline ??= new RetryDeadline($"Reading as group {settings.Group.GroupId}", client.Options.CallTimeout, client.Options);
        if (!problem.MayPass && problem.Code != ErrorCode.OffsetOutOfRange) throw _retryDeadline.Failure(problem);
        _failingSince ??= client.Options.TimeProvider.GetTimestamp();
        fetchState.IsBlocked = true;
        _blocked.Add(fetchState);
        _repair ??= RepairAsync(_retryDeadline, problem, ct);
    }

    private async Task RepairAsync(RetryDeadline retryDeadline, Problem problem, CancellationToken ct)
    {
        await retryDeadline.PauseAsync(problem, ct).ConfigureAwait(false);
        await client.Metadata.RenewAsync().WaitAsync(ct).ConfigureAwait(false);
    }

    private async Task EndRepairAsync()
    {
        var repair = _repair!; // checked by the caller
        _repair = null;
        foreach (var fetchState in _blocked) fetchState.IsBlocked = false;
        _blocked.Clear();
        try
        {
            await repair.ConfigureAwait(false);
        }
        catch (RaftLogException e)
        {
            _retryDeadline = null;
            var elapsed = _failingSince is { } since ? client.Options.TimeProvider.GetElapsedTime(since) : e.Elapsed;
            if (!_worksElsewhere) throw new RaftLogException(e.What, e.Problem, elapsed);
            _worksElsewhere = false;
            ConsumerLog.PartitionsUnavailable(_log, settings.Group.GroupId, e.Message);
        }
    }

    private readonly record struct Part(PartitionFetchState FetchState, PartitionCursor Cursor);
}
