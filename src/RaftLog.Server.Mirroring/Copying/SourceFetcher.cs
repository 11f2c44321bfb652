using RaftLog.Protocol.Messages;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>Sends the requests of all partitions that this broker copies from one broker of the source.</summary>
internal sealed class SourceFetcher : IAsyncDisposable
{
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(50);

    /// <summary>A long pause of the rate limit is taken in parts, so that a new limit applies soon.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly FetchSize _size = new();
    private readonly FetchWait _wait = new();
    private readonly SourceLeaders _leaders;
    private readonly CopyRate _rate;
    private readonly CopyMemory _memory;
    private readonly MirrorServices _services;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private volatile PartitionCopy[] _copies;
    private long _round;

    internal SourceFetcher(
        PartitionCopy[] copies,
        SourceLeaders leaders,
        CopyRate rate,
        CopyMemory memory,
        MirrorServices services
    )
    {
        (_copies, _leaders, _rate, _memory, _services) = (copies, leaders, rate, memory, services);
        memory.AddFetchers(1);
        _running = Rounds.RunAsync(RunRoundAsync, services.Time, services.Logger, _stopping.Token);
    }

    /// <summary>Replaces the partitions, starting with the next round. Thread-safe.</summary>
    internal void Assign(PartitionCopy[] copies) => _copies = copies;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
        _memory.AddFetchers(-1);
    }

    private async Task<TimeSpan> RunRoundAsync(CancellationToken ct)
    {
        if (_rate.Add(0) is var pause && pause > TimeSpan.Zero)
            return pause < PauseMax ? pause : PauseMax;
        List<PartitionCopy> due = [.. _copies.Where(static copy => copy.IsDue).OrderBy(static copy => copy.ServedIn)];
        try
        {
            await Task.WhenAll(At(CopyStep.ReadPosition).Select(static copy => copy.ReadPositionAsync())).WaitAsync(ct);
            if (At(CopyStep.CheckEpoch) is [_, ..] unverified)
                await CheckEpochsAsync(unverified, ct);
            if (At(CopyStep.FindRange) is [_, ..] outOfRange)
                await FindRangesAsync(outOfRange, ct);
            foreach (var copy in due.Where(static copy => copy.LacksMarkers))
                await copy.CommitWithoutMarkersAsync(_leaders, ct);
            if (due.FindAll(static copy => copy.Step is CopyStep.CheckBatch or CopyStep.Fetch) is not [_, ..] fetching)
                return IdlePause;
            return await FetchAsync(fetching, ct);
        }
        catch (SourceException e)
        {
            foreach (var copy in due.Where(static copy => copy.Step != CopyStep.ReadPosition))
                copy.Block(e.Problem, isTransient: true);
            _size.Reset();
            return TimeSpan.Zero;
        }

        List<PartitionCopy> At(CopyStep step) => due.FindAll(copy => copy.Step == step);
    }

    private async Task CheckEpochsAsync(List<PartitionCopy> copies, CancellationToken ct)
    {
        var ends = await _leaders.FindEpochEndsAsync(
            copies.ConvertAll(static copy => (copy.Source, copy.CopiedEpoch)),
            ct
        );
        foreach (var copy in copies)
            copy.EpochFound(ends.GetValueOrDefault(copy.Source.Name));
    }

    private async Task FindRangesAsync(List<PartitionCopy> copies, CancellationToken ct)
    {
        var partitions = copies.ConvertAll(static copy => copy.Source);
        var starts = await _leaders.ListOffsetsAsync(partitions, SourceLeaders.Earliest, ct);
        var ends = await _leaders.ListOffsetsAsync(partitions, SourceLeaders.Latest, ct);
        foreach (var copy in copies)
            copy.RangeFound(starts.GetValueOrDefault(copy.Source.Name), ends.GetValueOrDefault(copy.Source.Name));
    }

    /// <returns>The time for which the source throttles the mirror.</returns>
    private async Task<TimeSpan> FetchAsync(List<PartitionCopy> copies, CancellationToken ct)
    {
        var bytesMax = Math.Min(_size.Bytes, Math.Min(_memory.ResponseBytes, _rate.ResponseBytes));
        var (sentAtMs, sentAt) = (_services.NowMs, _services.Time.GetTimestamp());
        using var response = await _leaders.FetchAsync(
            copies.ConvertAll(copy => copy.NextFetch(bytesMax)),
            bytesMax,
            _wait.Ms,
            ct
        );
        if (response.Body.ErrorCode != ErrorCode.None)
            throw new SourceException(SourceException.Describe(response.Body.ErrorCode, AclOperation.Read));

        // Depending on its version, a response has either the topics' names or their ids.
        Dictionary<(string, Guid, int), FetchResponse.PartitionData> rows = [];
        foreach (var topic in response.Body.Responses)
            topic.Partitions.ForEach(row => rows[(topic.Topic, topic.TopicId, row.PartitionIndex)] = row);
        var bytes = rows.Values.Sum(static row => (long)row.Records.Length);
        _rate.Add(bytes);
        _size.Fetched(bytes, _services.Time.GetElapsedTime(sentAt));

        // Kafka leaves the partitions out of a throttled response.
        var throttle = TimeSpan.FromMilliseconds(Math.Max(0, response.Body.ThrottleTimeMs));
        if (throttle > TimeSpan.Zero)
            copies.RemoveAll(copy => RowOf(copy.Source) is null);
        var behind = copies.FindAll(copy => copy.IsBehind(RowOf(copy.Source)));
        if (!_wait.Observe(behind.Count > 0, hasRecords: bytes > 0))
        {
            behind.ForEach(static copy => copy.Block(Problems.Withheld, isTransient: true));
            copies.RemoveAll(behind.Contains);
        }

        _round++;
        await _memory.Uncommitted.TakeAsync(bytes, ct);
        var commits = Task.CompletedTask;
        try
        {
            commits = Task.WhenAll(
                await Task.WhenAll(copies.Select(copy => PassOnAsync(copy, RowOf(copy.Source), sentAtMs)))
            );
        }
        finally
        {
            // The next fetch overlaps the commit.
            _ = commits.ContinueWith(
                _ => _memory.Uncommitted.Return(bytes),
                CancellationToken.None,
                TaskContinuationOptions.None,
                TaskScheduler.Default
            );
        }

        return throttle;

        FetchResponse.PartitionData? RowOf(SourcePartition partition) =>
            rows.GetValueOrDefault(("", partition.TopicId, partition.Name.Partition))
            ?? rows.GetValueOrDefault((partition.Name.Topic, Guid.Empty, partition.Name.Partition));
    }

    /// <returns>A task that completes when the appended batches are committed.</returns>
    private async Task<Task> PassOnAsync(PartitionCopy copy, FetchResponse.PartitionData? row, long sentAtMs)
    {
        await copy.FetchedAsync(row, sentAtMs);
        if (row is not { Records.Length: > 0 })
            return Task.CompletedTask;
        copy.ServedIn = _round;
        return copy.Local.Mirror.WaitForCommitAsync();
    }
}
