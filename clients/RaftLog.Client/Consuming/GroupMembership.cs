using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Consuming.Classic;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Consuming;

/// <summary>
/// The heartbeat loop. Sends the requests of an <see cref="IGroupMember"/> to the coordinator for the consumer's
/// lifetime.
/// </summary>
internal sealed class GroupMembership : IMembership
{
    /// <summary>
    /// The heartbeat timeout. It is short, because heartbeat responses are immediate, and an unresponsive coordinator
    /// must be detected before the session expires.
    /// </summary>
    private static readonly TimeSpan HeartbeatTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The timeout for leaving the group. It can be short: if the leave request fails, the session timeout removes the
    /// member.
    /// </summary>
    private static readonly TimeSpan LeaveTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The session lasts at least this many heartbeat intervals, in case the coordinator's interval is longer than the
    /// options assume.
    /// </summary>
    private const int SessionIntervalsMin = 3;

    private readonly Lock _gate = new();
    private readonly AsyncSignal _wake = new();
    private readonly CancellationTokenSource _leaving = new();
    private readonly CancellationTokenSource _shutdown = new();
    private readonly ClientCore _client;
    private readonly Coordinator _coordinator;
    private readonly ConnectionSet _connections;
    private readonly BrokerCalls _calls;
    private readonly AsyncSignal _changed;
    private readonly PollTimer _pollTimer;
    private readonly ILogger _log;
    private readonly TopicCheck _topics;
    private readonly ITimer _sessionTimer;
    private readonly TopicPatternMonitor? _pattern;
    private readonly HashSet<string> _newTopics = [];
    private GroupSettings _settings;
    private IGroupMember _member;
    private volatile TargetAssignment _target;
    private volatile CommitIdentity? _identity;
    private RaftLogException? _failure;
    private Task? _running;
    private bool _isClosing;
    private volatile bool _isFailing;

    /// <summary>The timestamp at which the session expires; null if no session is running.</summary>
    private long? _sessionEndsAt;

    /// <summary>True if the session timed out after the latest request was made.</summary>
    private bool _isRequestStale;

    /// <summary>True from a session timeout until the consumer is a member again.</summary>
    private volatile bool _isRejoining;

    /// <param name="client">The client.</param>
    /// <param name="settings">The group settings.</param>
    /// <param name="coordinator">Finds the coordinator.</param>
    /// <param name="changed">Signaled on each new target assignment and on failure.</param>
    /// <param name="pollTimer">
    /// Detects that the application has stopped requesting records, so that the member leaves the group.
    /// </param>
    internal GroupMembership(
        ClientCore client,
        GroupSettings settings,
        Coordinator coordinator,
        AsyncSignal changed,
        PollTimer pollTimer
    )
    {
        (_client, _settings, _coordinator, _changed, _pollTimer) = (client, settings, coordinator, changed, pollTimer);
        _log = ConsumerLog.Of(client);
        _connections = new ConnectionSet(client.Services);
        _calls = new BrokerCalls(client.Options, _connections);
        _topics = new TopicCheck(settings.Topics, client.Calls.ProbeTimeout, client.Time, AddNewTopic);
        _pattern = settings.Pattern is { } pattern
            ? new TopicPatternMonitor(client, settings, pattern, AddNewTopic)
            : null;
        _member = settings.IsClassic
            ? new ClassicProtocolMember(settings, () => client.Metadata.View)
            : new ConsumerProtocolMember(settings, Guid.NewGuid().ToString(), () => client.Metadata.View);
        _target = _member.Target;
        _sessionTimer = client.Time.CreateTimer(
            static state => ((GroupMembership)state!).ExpireSession(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    public TargetAssignment Target => _target;

    public CommitIdentity? Identity => _identity;

    public bool IsStable => _identity is not null && !_isFailing;

    public bool IsNew(string topic)
    {
        lock (_gate)
            return _newTopics.Contains(topic);
    }

    public void Resume(bool dropsFailure)
    {
        RaftLogException? failure;
        lock (_gate)
        {
            _running ??= SuperviseAsync();
            (failure, _failure) = (_failure, null);
        }

        if (failure is null)
            return;
        _wake.Set();
        if (!dropsFailure)
            throw failure;
    }

    public TargetAssignment BeginReconciliation()
    {
        lock (_gate)
            return _member.BeginReconciliation();
    }

    public void ReportOwned(TargetAssignment reconciled, IReadOnlyCollection<GroupPartition> ownedPartitions)
    {
        lock (_gate)
            _member.ReportOwned(reconciled, ownedPartitions);
        Publish();
        _wake.Set();
    }

    /// <summary>Leaves the group on a best-effort basis.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_isClosing)
                return;
            _isClosing = true;
            _member.Leave(isPermanent: true);
        }

        await _leaving.CancelAsync().ConfigureAwait(false);
        _wake.Set();
        if (_running is { } running)
            await running
                .WaitAsync(_client.Options.WithinCall(LeaveTimeMax), _client.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await AbandonAsync().ConfigureAwait(false);
    }

    /// <summary>Stops without notifying the group, like a process crash.</summary>
    internal async ValueTask AbandonAsync()
    {
        lock (_gate)
            _isClosing = true;
        await _shutdown.CancelAsync().ConfigureAwait(false);
        _wake.Set();
        if (_running is { } running)
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _sessionTimer.DisposeAsync().ConfigureAwait(false);
        _connections.Dispose();
        _leaving.Dispose();
        _shutdown.Dispose();
    }

    private async Task SuperviseAsync()
    {
        // The caller holds the lock. Task.Yield would continue in the caller's synchronization context, which the
        // application may block.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await RunAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (!_shutdown.IsCancellationRequested)
        {
            // Error boundary: this loop is not awaited, so pass the failure to the consumer, whose next call restarts
            // the loop.
            var problem = new Problem(ErrorCode.UnknownServerError, null, e.Message, e);
            lock (_gate)
                (_running, _failure) = (
                    null,
                    new RaftLogException($"Membership in group {_settings.GroupId}", problem, TimeSpan.Zero)
                );
            _changed.Set();
        }
    }

    private async Task RunAsync()
    {
        var time = _client.Time;
        var respondedAt = time.GetTimestamp();
        RetryDeadline? retryDeadline = null;
        while (true)
        {
            var woken = _wake.Next;
            _shutdown.Token.ThrowIfCancellationRequested();

            // Only joining has a deadline, because an application call is waiting for it.
            var joining = _identity is null ? retryDeadline ??= NewRetryDeadline() : null;
            await RefreshTopicsAsync(joining).ConfigureAwait(false);
            IWireMessage? request;
            TimeSpan remaining;
            lock (_gate)
            {
                LeaveOnPollTimeout();
                remaining = _member.Interval - time.GetElapsedTime(respondedAt);
                request = _member.NextRequest(isDue: remaining <= TimeSpan.Zero);
                _isRequestStale = false;
                if (_member.HasLeft)
                    return;

                // After losing membership, the member sends nothing until the consumer releases its partitions, however
                // long that takes.
                if (remaining <= TimeSpan.Zero)
                    remaining = _member.Interval;
            }

            Publish();
            if (request is null)
            {
                if (joining is not null)
                    retryDeadline = null;
                await AsyncSignal.WaitAsync(woken, remaining, time).ConfigureAwait(false);
                continue;
            }

            var problem = await TryExchangeAsync(request, joining).ConfigureAwait(false);
            _isFailing = problem is not null;
            Publish();
            respondedAt = time.GetTimestamp();
            if (problem is null)
            {
                retryDeadline = null;
                continue;
            }

            if (_isClosing)
                return;
            retryDeadline ??= NewRetryDeadline();
            if (await BackOffAsync(retryDeadline, problem, woken).ConfigureAwait(false))
                continue;
            retryDeadline = null;
        }
    }

    private void AddNewTopic(string topic)
    {
        lock (_gate)
            _newTopics.Add(topic);
    }

    private RetryDeadline NewRetryDeadline() =>
        new($"Joining group {_settings.GroupId}", _client.Options.CallTimeout, _client.Options);

    /// <summary>Refreshes the metadata of the subscribed topics and logs those that do not exist.</summary>
    private async Task RefreshTopicsAsync(RetryDeadline? retryDeadline)
    {
        foreach (var topic in _settings.Topics)
            _client.Metadata.TryGetTopic(topic, out _);
        try
        {
            // In the classic protocol, the group leader assigns the topics listed in JoinGroup. Refresh the pattern's
            // matches before joining, so that the request lists no deleted topic.
            var isJoining = _member is ClassicProtocolMember { IsAboutToJoin: true };
            if (
                _pattern is not null
                && !_isClosing
                && await _pattern.RefreshAsync(isJoining, retryDeadline, _shutdown.Token).ConfigureAwait(false)
                    is { } topics
            )
            {
                _settings = _settings with { Topics = topics };
                lock (_gate)
                    _member.Subscribe(topics);
            }

            string[] wanted = [.. _member.MissingTopics.Union(_topics.Unseen)];
            if (wanted.Length == 0)
                return;
            var response = await _client
                .Metadata.RequestAsync(wanted, mayCreate: false, _shutdown.Token, retryDeadline)
                .ConfigureAwait(false);

            // A hosted handler reports missing topics itself.
            foreach (var topic in _topics.FindMissing(response).Where(_ => !_settings.IsHosted))
                ConsumerLog.NoTopic(_log, _settings.GroupId, topic);
        }
        catch (CallFailedException)
        {
            // The coordinator request will fail too, and that failure is reported.
        }
    }

    /// <summary>
    /// Leaves the group if the application is stuck or has abandoned the consumer, so that other members get its
    /// partitions.
    /// </summary>
    private void LeaveOnPollTimeout()
    {
        var idleTime = _pollTimer.MeasureIdleTime();
        if (_settings.IsHosted || idleTime <= _settings.RebalanceTimeout || _member.Identity is null || _isClosing)
            return;
        ConsumerLog.LeavesBecauseSilent(_log, _settings.GroupId, idleTime);
        _member.Leave(isPermanent: false);
    }

    /// <summary>Sends a request and passes the response to the member.</summary>
    /// <param name="request">The request.</param>
    /// <param name="joining">The deadline for joining; null if already a member.</param>
    private async Task<Problem?> TryExchangeAsync(IWireMessage request, RetryDeadline? joining)
    {
        var timeout =
            _client.Options.RequestTimeout < HeartbeatTimeMax ? _client.Options.RequestTimeout : HeartbeatTimeMax;
        try
        {
            // Connect with the short timeout first, because JoinGroup and SyncGroup have a much longer one.
            var connection = joining is null
                ? null
                : await _coordinator.ConnectAsync(_calls, timeout, joining, _shutdown.Token).ConfigureAwait(false);
            switch (request)
            {
                case ConsumerGroupHeartbeatRequest heartbeat:
                    if (connection is not null && !OffersConsumerProtocol(connection.Versions))
                        return FallBackToClassic();
                    var rejection = await ExchangeAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
                            _calls,
                            heartbeat,
                            joining?.Limit(timeout) ?? timeout
                        )
                        .ConfigureAwait(false);

                    // These errors mean that the group uses the classic protocol and cannot be converted to KIP-848.
                    return
                        _identity is null
                        && rejection?.Code is ErrorCode.UnsupportedVersion or ErrorCode.GroupIdNotFound
                        ? FallBackToClassic()
                        : rejection;

                // The coordinator holds the JoinGroup and SyncGroup responses until all members have joined.
                case JoinGroupRequest join:
                    return await ExchangeRebalanceAsync<JoinGroupRequest, JoinGroupResponse>(join)
                        .ConfigureAwait(false);
                case SyncGroupRequest sync:
                    return await ExchangeRebalanceAsync<SyncGroupRequest, SyncGroupResponse>(sync)
                        .ConfigureAwait(false);
                case HeartbeatRequest beat:
                    return await ExchangeAsync<HeartbeatRequest, HeartbeatResponse>(_calls, beat, timeout)
                        .ConfigureAwait(false);

                // Use the client's shared connection, because a pending JoinGroup may block the member's connection.
                case LeaveGroupRequest leave:
                    return await ExchangeAsync<LeaveGroupRequest, LeaveGroupResponse>(_client.Calls, leave, timeout)
                        .ConfigureAwait(false);
                default:
                    throw new InvalidOperationException($"{request.GetType().Name} is not a group membership request.");
            }
        }
        catch (CallFailedException e)
        {
            lock (_gate)
                _member.OnRequestFailed();
            return e.Problem;
        }
    }

    private async Task<Problem?> ExchangeRebalanceAsync<TRequest, TResponse>(TRequest request)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        try
        {
            var timeout = _client.Options.RequestTimeout + _settings.RebalanceTimeout;
            return await ExchangeAsync<TRequest, TResponse>(_calls, request, timeout, _leaving.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_shutdown.IsCancellationRequested)
        {
            // Cancelled by shutdown. The next request leaves the group.
            return null;
        }
    }

    /// <summary>Requires heartbeat version 1, in which clients generate their member ids.</summary>
    private static bool OffersConsumerProtocol(BrokerApiVersions versions) =>
        versions.HasFeature("group.version")
        && versions.TryChoose(ApiKey.ConsumerGroupHeartbeat, out var version, out _)
        && version >= 1;

    private Problem? FallBackToClassic()
    {
        lock (_gate)
        {
            _member = new ClassicProtocolMember(_settings, () => _client.Metadata.View);
            if (_isClosing)
                _member.Leave(isPermanent: true);
        }

        return null;
    }

    private async Task<Problem?> ExchangeAsync<TRequest, TResponse>(
        BrokerCalls calls,
        TRequest request,
        TimeSpan timeout,
        CancellationToken ct = default
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(ct, _shutdown.Token);
        var sentAt = _client.Time.GetTimestamp();
        using var response = await _coordinator
            .RequestAsync<TRequest, TResponse>(calls, request, timeout, linked.Token)
            .ConfigureAwait(false);

        // After a pause of the process, this can run before the overdue timer. An old response must not renew the
        // session.
        ExpireSession();
        Problem? problem;
        lock (_gate)
        {
            if (_isRequestStale)
                return null;
            problem = _member.Receive(response.Body);

            // The coordinator restarts the session when a heartbeat arrives, and when it responds to a join or sync.
            if (problem is null)
                RenewSession(request is JoinGroupRequest or SyncGroupRequest ? _client.Time.GetTimestamp() : sentAt);
        }

        if (problem is not null)
            _coordinator.InvalidateOnError(problem.Code);
        return problem;
    }

    /// <summary>
    /// Restarts the session timeout. The caller must hold the lock. Uses a timer, because the loop may be waiting for a
    /// response at expiry.
    /// </summary>
    private void RenewSession(long since)
    {
        var time = _client.Time;
        var seconds = Math.Max(
            _settings.SessionTimeout.TotalSeconds,
            _member.Interval.TotalSeconds * SessionIntervalsMin
        );
        _sessionEndsAt = since + (long)(seconds * time.TimestampFrequency);
        ArmSessionTimer(time.GetElapsedTime(time.GetTimestamp(), _sessionEndsAt.Value));
    }

    private void ArmSessionTimer(TimeSpan remaining) =>
        _sessionTimer.Change(
            TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(remaining.TotalMilliseconds))),
            Timeout.InfiniteTimeSpan
        );

    private void ExpireSession()
    {
        var time = _client.Time;
        lock (_gate)
        {
            if (_isClosing || _member.Identity is null || _sessionEndsAt is not { } end)
                return;
            var remaining = time.GetElapsedTime(time.GetTimestamp(), end);
            if (remaining > TimeSpan.Zero)
            {
                ArmSessionTimer(remaining);
                return;
            }

            // A classic member without partitions may wait longer than a session for the others to join.
            if (_member is ClassicProtocolMember { IsJoiningWithoutPartitions: true })
                return;
            (_sessionEndsAt, _isRequestStale, _isRejoining) = (null, true, true);
            _member.Expire();
        }

        ConsumerLog.SessionExpired(_log, _settings.GroupId, _settings.SessionTimeout);
        Publish();
    }

    /// <summary>
    /// Backs off before a retry. Returns false once retries are exhausted and the failure is logged or passed to the
    /// consumer.
    /// </summary>
    private async ValueTask<bool> BackOffAsync(RetryDeadline retryDeadline, Problem problem, Task woken)
    {
        try
        {
            // A crashed static member's instance id is released when its session expires.
            if (!problem.IsRetriable && problem.Code != ErrorCode.UnreleasedInstanceId)
                throw retryDeadline.Failure(problem);
            await retryDeadline.BackOffAsync(problem, _shutdown.Token).ConfigureAwait(false);
            return true;
        }
        catch (RaftLogException e)
        {
            // Keep reading until the session times out, because the partition leaders may still be reachable.
            if (_identity is not null && problem.IsRetriable)
            {
                ConsumerLog.CoordinatorUnreachable(_log, _settings.GroupId, e.Message);
                return false;
            }

            // A hosted handler's service does its own retries, and needs the failure for its health check.
            if (_isRejoining && problem.IsRetriable && !_settings.IsHosted)
            {
                ConsumerLog.RejoinFailed(_log, _settings.GroupId, e.Message);
                return false;
            }

            lock (_gate)
                _failure = e;
            _settings.OnFailure?.Invoke(e);
            _changed.Set();
            await woken.WaitAsync(_shutdown.Token).ConfigureAwait(false);
            return false;
        }
    }

    private void Publish()
    {
        lock (_gate)
        {
            _identity = _member.Identity;
            if (_identity is not null)
                _isRejoining = false;
            if (ReferenceEquals(_member.Target, _target))
                return;
            _target = _member.Target;
        }

        _changed.Set();
    }
}
