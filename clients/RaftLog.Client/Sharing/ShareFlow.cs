using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Consuming;
using RaftLog.Client.Processing;

namespace RaftLog.Client.Sharing;

/// <summary>
/// The loop of a share consumer: divides its free capacity among the brokers, and drives their sessions. It runs no
/// application code, so locks are renewed however long a handler takes.
/// </summary>
internal sealed class ShareFlow : IAsyncDisposable
{
    internal static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SurplusTimeMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);
    private static readonly Problem NoLeader = new(ErrorCode.LeaderNotAvailable);

    private readonly ShareMembership _membership;
    private readonly Dictionary<BrokerAddress, ShareSession> _sessions = [];
    private readonly Dictionary<BrokerAddress, TimeSpan> _reconnectAt = [];

    /// <summary>Records that were acquired ahead of the reader's demand.</summary>
    private readonly Queue<HeldRecord> _prefetched = [];

    /// <summary>Records that were handed to the reader.</summary>
    private readonly List<HeldRecord> _occupying = [];

    // Only records that count against the capacity are written, which bounds this channel.
    private readonly Channel<HeldRecord> _ready = Channel.CreateUnbounded<HeldRecord>();
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly Lazy<Task> _running;
    private readonly long _started;
    private Action<Exception>? _onFailure;
    private volatile bool _needsMetadata;
    private TimeSpan _refreshAt;
    private TimeSpan? _surplusSince;
    private int _demand;
    private volatile bool _isClosing;

    internal ShareFlow(
        ClientCore client,
        string groupId,
        IEnumerable<string> topics,
        IProcessingMonitor? monitor = null
    )
    {
        (Client, GroupId, _started) = (client, groupId, client.Time.GetTimestamp());
        Log = client.Options.LoggerFactory.CreateLogger("RaftLog.Client.ShareConsumer");
        Health = new ShareHealth(client.Options, groupId, Log, monitor);
        _membership = new ShareMembership(this, [.. topics.Distinct()]);
        _running = new(() =>
            Task.WhenAll(GuardAsync(RunAsync), GuardAsync(() => _membership.RunAsync(_closing.Token, _abort.Token)))
        );
    }

    internal ClientCore Client { get; }

    internal string GroupId { get; }

    internal string MemberId { get; } = Guid.NewGuid().ToKafkaString();

    internal required int Capacity { get; init; }

    internal int Prefetch { get; init; }

    internal required TimeSpan ProcessingTimeMax { get; init; }

    internal ILogger Log { get; }

    internal ShareHealth Health { get; }

    /// <summary>Wakes the loop.</summary>
    internal AsyncSignal Changed { get; } = new();

    internal ChannelReader<HeldRecord> Ready => _ready.Reader;

    internal TimeSpan Now => Client.Options.TimeProvider.GetElapsedTime(_started);

    private bool IsReading => !_isClosing && Volatile.Read(ref _onFailure) is not null;

    /// <summary>The number of records that the reader can start now. Used only on the loop.</summary>
    private int Wanted => Math.Min(Capacity - _occupying.Count, Volatile.Read(ref _demand));

    /// <summary>Sends the remaining outcomes, releases the other records, and leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        Close(failure: null);
        _abort.CancelAfter(CloseTimeout);
        if (_running.IsValueCreated)
            await _running.Value.ConfigureAwait(false);
        _closing.Dispose();
        _abort.Dispose();
    }

    /// <summary>
    /// Acquires records until <see cref="EndReading"/>. Errors that a retry cannot fix go to the callback.
    /// </summary>
    internal void BeginReading(Action<Exception> onFailure)
    {
        if (Interlocked.CompareExchange(ref _onFailure, onFailure, null) is not null)
            throw new InvalidOperationException(
                "The share consumer is already being read. Raise MaxConcurrency, or create another consumer."
            );
        _ = _running.Value;
        Changed.Set();
    }

    /// <summary>Releases the records that the reader has not taken.</summary>
    internal void EndReading()
    {
        Volatile.Write(ref _demand, 0);
        Volatile.Write(ref _onFailure, null);
        Changed.Set();
    }

    /// <summary>Asks for one record in <see cref="Ready"/>, or for a record whenever capacity is free.</summary>
    internal void Demand(bool isContinuous)
    {
        var demand = isContinuous ? int.MaxValue : 1;
        if (Interlocked.Exchange(ref _demand, demand) != demand)
            Changed.Set();
    }

    internal void Deliver(HeldRecord record)
    {
        if (IsReading)
            _prefetched.Enqueue(record);
        else
            record.TryAcknowledge(Acknowledgement.Untried);
    }

    /// <summary>
    /// Reports a failed request to <see cref="Health"/>, and fails the reader if needed. Thread-safe.
    /// </summary>
    internal void Report(object source, Problem problem)
    {
        _needsMetadata = true;
        if (Health.Report(source, problem) is { } failure)
            Volatile.Read(ref _onFailure)?.Invoke(failure);
    }

    private void Close(Exception? failure)
    {
        _isClosing = true;
        _ready.Writer.TryComplete(failure);
        Changed.Set();
    }

    /// <summary>The error boundary of the background loops: an unexpected exception reaches the reader.</summary>
    private async Task GuardAsync(Func<Task> loop)
    {
        try
        {
            await Task.Run(loop).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Close(e);
        }
    }

    private async Task RunAsync()
    {
        using var aborted = _abort.Token.Register(Changed.Set);
        try
        {
            while (!_abort.IsCancellationRequested)
            {
                var changed = Changed.Next;
                var isClosing = _isClosing;
                var assigned = Client.Metadata.View.ByLeader(_membership.Assignment, static p => p.Name);
                if (!IsReading)
                    ReleaseUnread();
                AdvanceSessions(assigned, isClosing);
                if (isClosing && _sessions.Count == 0)
                    return;
                if (IsReading)
                {
                    Dispatch();
                    ReleaseSurplus();
                    StartFetches(assigned);
                }

                if (Now >= _refreshAt)
                    RefreshMetadata(hasAllLeaders: !assigned.Contains(null));
                await AsyncSignal.WaitAsync(changed, Tick, Client.Options.TimeProvider).ConfigureAwait(false);
            }
        }
        finally
        {
            foreach (var session in _sessions.Values)
                session.Dispose();
        }
    }

    private void RefreshMetadata(bool hasAllLeaders)
    {
        if (hasAllLeaders)
            Health.Clear(NoLeader);
        else
            Report(NoLeader, NoLeader);
        if (!_needsMetadata)
            return;
        (_needsMetadata, _refreshAt) = (false, Now + Client.Options.RetryBackoff);
        _ = Client.Metadata.RefreshAsync();
    }

    private void ReleaseUnread()
    {
        while (Ready.TryRead(out var record) || _prefetched.TryDequeue(out record))
            record.TryAcknowledge(Acknowledgement.Untried);
    }

    private void Dispatch()
    {
        _occupying.RemoveAll(static record => !record.IsOccupying);
        while (_prefetched.TryPeek(out var record) && (Wanted > 0 || record.Confirmed.IsCompleted))
        {
            // A prefetched record is confirmed only by the loss of its lock.
            if (_prefetched.Dequeue().Confirmed.IsCompleted)
                continue;
            Interlocked.CompareExchange(ref _demand, 0, comparand: 1);
            _occupying.Add(record);
            if (!_ready.Writer.TryWrite(record))
                record.TryAcknowledge(Acknowledgement.Untried);
        }
    }

    /// <summary>
    /// Releases the records beyond <see cref="Prefetch"/> that long polls have returned, once they have waited for a
    /// busy reader. Apache Kafka counts the release as an attempt, so only a first delivery is released.
    /// </summary>
    private void ReleaseSurplus()
    {
        _surplusSince = _prefetched.Count > Prefetch ? _surplusSince ?? Now : null;
        if (_surplusSince is not { } since || Now - since < SurplusTimeMax)
            return;
        _surplusSince = null;
        for (var (i, count) = (0, _prefetched.Count); i < count; i++)
        {
            var record = _prefetched.Dequeue();
            if (i >= Prefetch && record.DeliveryCount == 1)
                record.TryAcknowledge(Acknowledgement.Untried);
            else
                _prefetched.Enqueue(record);
        }
    }

    private void AdvanceSessions(ILookup<BrokerAddress?, GroupPartition> assigned, bool isClosing)
    {
        foreach (var (broker, session) in _sessions)
        {
            try
            {
                session.Advance();
                if (isClosing ? !session.TryClose() : assigned.Contains(broker) || !session.IsUnused)
                    continue;
                session.Dispose();
            }
            catch (Exception e)
                when (((e as CallFailedException)?.Problem ?? (e as RaftLogException)?.Problem) is { } problem)
            {
                session.Abort(problem.Description);
                _reconnectAt[broker] = Now + Client.Options.RetryBackoffMax;
                Report(broker, problem);
            }

            _sessions.Remove(broker);
        }
    }

    /// <summary>
    /// Brokers with a backlog split the free capacity, and respond at once. Each idle broker gets a long poll for one
    /// record, which reserves nothing, because it could otherwise keep capacity from a broker that has records.
    /// </summary>
    private void StartFetches(ILookup<BrokerAddress?, GroupPartition> assigned)
    {
        foreach (var broker in assigned.Select(static led => led.Key).OfType<BrokerAddress>())
        {
            if (!_sessions.ContainsKey(broker) && Now >= _reconnectAt.GetValueOrDefault(broker))
                _sessions[broker] = new ShareSession(this, broker);
        }

        var free = Wanted + Prefetch - _prefetched.Count - _sessions.Values.Sum(static session => session.Reserved);
        var ready = _sessions
            .Where(s => s.Value.CanFetch && assigned.Contains(s.Key))
            .OrderBy(static s => (s.Value.HasBacklog, s.Value.FetchedAt))
            .ToList();
        for (var i = 0; i < ready.Count && free > 0; i++)
        {
            var (broker, session) = ready[i];
            if (assigned.Count == 1)
                session.Fetch(assigned[broker], free, reserves: true, FetchWait);
            else if (session.HasBacklog)
                session.Fetch(assigned[broker], Math.Max(1, free / (ready.Count - i)), reserves: true, TimeSpan.Zero);
            else
                session.Fetch(assigned[broker], 1, reserves: false, FetchWait);
            free -= session.Reserved;
        }
    }
}
