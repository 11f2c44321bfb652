using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Consuming;

namespace RaftLog.Client.Sharing;

/// <summary>
/// The loop of a share consumer: divides its free capacity among the brokers, and drives their sessions. It runs no
/// application code, so locks are renewed however long a handler takes.
/// </summary>
internal sealed class ShareFlow : IAsyncDisposable
{
    internal static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly ShareMembership _membership;
    private readonly Dictionary<BrokerAddress, ShareSession> _sessions = [];
    private readonly Dictionary<BrokerAddress, TimeSpan> _reconnectAt = [];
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
    private long _warnAtTicks;

    internal ShareFlow(RaftLogClient client, string groupId, IEnumerable<string> topics)
    {
        (Client, GroupId, _started) = (client, groupId, client.Options.TimeProvider.GetTimestamp());
        Log = client.Options.LoggerFactory.CreateLogger("RaftLog.Client.ShareConsumer");
        _membership = new ShareMembership(this, [.. topics.Distinct()]);
        _running = new(() =>
            Task.WhenAll(GuardAsync(RunAsync), GuardAsync(() => _membership.RunAsync(_closing.Token, _abort.Token)))
        );
    }

    internal RaftLogClient Client { get; }

    internal string GroupId { get; }

    internal string MemberId { get; } = Guid.NewGuid().ToKafkaString();

    internal required int Capacity { get; init; }

    internal required TimeSpan ProcessingTimeMax { get; init; }

    internal ILogger Log { get; }

    /// <summary>Wakes the loop.</summary>
    internal AsyncSignal Changed { get; } = new();

    internal ChannelReader<HeldRecord> Ready => _ready.Reader;

    internal TimeSpan Now => Client.Options.TimeProvider.GetElapsedTime(_started);

    /// <summary>Sends the remaining outcomes, releases the other records, and leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _ready.Writer.TryComplete();
        while (Ready.TryRead(out var unread))
            unread.Acknowledge(ShareOutcome.Released, TimeSpan.Zero);
        Changed.Set();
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

    internal void EndReading() => Volatile.Write(ref _onFailure, null);

    internal void Deliver(HeldRecord record)
    {
        _occupying.Add(record);
        if (!_ready.Writer.TryWrite(record))
            record.Acknowledge(ShareOutcome.Released, TimeSpan.Zero);
    }

    internal RaftLogException FailureOf(Problem problem) =>
        new($"Consuming in share group {GroupId}", problem, TimeSpan.Zero);

    /// <summary>Fails the reader, or logs a transient problem at intervals. Thread-safe.</summary>
    internal void Report(Problem problem)
    {
        _needsMetadata = true;
        if (!problem.MayBeTransient)
        {
            Volatile.Read(ref _onFailure)?.Invoke(FailureOf(problem));
        }
        else if (Now.Ticks >= Volatile.Read(ref _warnAtTicks) && problem.Code != ErrorCode.CoordinatorLoadInProgress)
        {
            Volatile.Write(ref _warnAtTicks, (Now + WarningInterval).Ticks);
            ShareLog.RequestFailed(Log, GroupId, problem.Description);
        }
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
            _ready.Writer.TryComplete(e);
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
                var isClosing = Ready.Completion.IsCompleted;
                var assigned = Client.Metadata.View.ByLeader(_membership.Assignment, static p => p.Name);
                AdvanceSessions(assigned, isClosing);
                if (isClosing && _sessions.Count == 0)
                    return;
                if (!isClosing && Volatile.Read(ref _onFailure) is not null)
                    StartFetches(assigned);
                if ((_needsMetadata || assigned.Contains(null)) && Now >= _refreshAt)
                {
                    (_needsMetadata, _refreshAt) = (false, Now + Client.Options.RetryBackoff);
                    _ = Client.Metadata.RefreshAsync();
                }

                await AsyncSignal.WaitAsync(changed, Tick, Client.Options.TimeProvider).ConfigureAwait(false);
            }
        }
        finally
        {
            foreach (var session in _sessions.Values)
                session.Dispose();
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
                Report(problem);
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

        _occupying.RemoveAll(static record => !record.IsOccupying);
        var free =
            Capacity
            - Math.Max(_occupying.Count, Ready.Count)
            - _sessions.Values.Sum(static session => session.Reserved);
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
