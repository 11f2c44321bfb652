using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>Registers this broker with the controller and sends its heartbeats.</summary>
/// <param name="self">This broker's identity.</param>
/// <param name="calls">The controller RPC client.</param>
/// <param name="applied">Returns the last metadata index applied locally, including opening its partitions.</param>
/// <param name="peers">
/// Notified when the local metadata has caught up with the controller; null for a standalone broker.
/// </param>
/// <param name="options">Heartbeat and session timing.</param>
internal sealed class BrokerRegistration(
    PeerIdentity self,
    ControllerCalls calls,
    OfflineUpgrade upgrade,
    Func<LogIndex> applied,
    PeerDirectory? peers,
    SessionOptions options,
    TimeProvider time,
    ILogger logger
)
{
    private readonly TaskCompletionSource<BrokerStartException> _rejected = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private BrokerImage? _broker;
    private Task _loop = Task.CompletedTask;
    private int _status = (int)BrokerHeartbeatStatus.Unknown;
    private long _lastResponse = time.GetTimestamp();
    private volatile bool _isLeaving;

    /// <summary>The value of <c>cluster.holdFormatLevel</c>.</summary>
    internal bool HoldsFormatLevel { get; init; }

    /// <summary>This broker's status in the last heartbeat response.</summary>
    internal BrokerHeartbeatStatus Status => (BrokerHeartbeatStatus)Volatile.Read(ref _status);

    /// <summary>
    /// True when no controller has responded for longer than a failover takes. Never true for a broker without peers.
    /// </summary>
    internal bool IsControllerUnreachable => peers is not null && TimeSinceResponse >= options.ControllerTimeout;

    private TimeSpan TimeSinceResponse => time.GetElapsedTime(Volatile.Read(ref _lastResponse));

    /// <summary>The controller's commit index after it registered this broker.</summary>
    internal LogIndex RegisteredAt { get; private set; }

    /// <summary>
    /// Completes when this running broker has lost its registration and cannot register again, usually because another
    /// process has replaced it. The broker has to stop.
    /// </summary>
    internal Task<BrokerStartException> Rejected => _rejected.Task;

    /// <summary>
    /// Registers the broker. Waits indefinitely for a controller, and for an offline upgrade. If another process is
    /// registered with the same broker id, waits a limited time for that process's session to expire. That wait starts
    /// again with each election, which renews every session. The controller then responds with NOT_CONTROLLER until
    /// that process sends a heartbeat or is fenced.
    /// </summary>
    /// <exception cref="BrokerStartException">The cluster rejects this broker.</exception>
    internal async Task RegisterAsync(BrokerImage broker, CancellationToken cancellationToken)
    {
        _broker = broker;
        var (rejectedBy, rejectedSince) = (NodeId.None, 0L);
        while (true)
        {
            upgrade.RejectOlderBrokers();
            var (result, controller) = await TryRegisterAsync(cancellationToken);
            if (result.Succeeded)
                return;
            if (result.Error == UpgradeConsents.Pending)
            {
                if (!await upgrade.ConsentAsync(result, options.RequestTimeout, cancellationToken))
                    await Task.Delay(options.RetryInterval, time, cancellationToken);
                continue;
            }

            if (result.Error is not (ErrorCode.DuplicateBrokerRegistration or ErrorCode.NotController))
                throw RejectionError(result);
            if (result.Error == ErrorCode.NotController || controller.IsNone || controller != rejectedBy)
                (rejectedBy, rejectedSince) = (controller, time.GetTimestamp());
            else if (time.GetElapsedTime(rejectedSince) > options.DuplicateRegistrationTimeout)
                throw RejectionError(result);
            await Task.Delay(options.RetryInterval, time, cancellationToken);
        }
    }

    internal void StartHeartbeats(CancellationToken cancellationToken) =>
        _loop = Task.Run(() => RunHeartbeatsAsync(cancellationToken), CancellationToken.None);

    internal Task StoppedAsync() => _loop;

    /// <summary>Reports that this broker is shutting down, now and in every later heartbeat.</summary>
    /// <exception cref="MetadataUnavailableException">No controller responded.</exception>
    internal Task LeaveAsync(CancellationToken cancellationToken)
    {
        _isLeaving = true;
        return SendHeartbeatAsync(options.RequestTimeout, cancellationToken);
    }

    private async Task SendHeartbeatAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var heartbeat = new BrokerHeartbeatMessage(self.NodeUuid, self.Incarnation, applied(), _isLeaving)
        {
            Clock = time.GetUtcNow(),
            HoldsFormatLevel = HoldsFormatLevel,
        };
        var response = await calls.CallAsync(
            PeerCallKind.BrokerHeartbeat,
            heartbeat.Encode(),
            timeout,
            cancellationToken
        );
        if (response.Response.IsEmpty)
            throw new MetadataUnavailableException(ErrorCode.UnknownServerError);
        Volatile.Write(ref _lastResponse, time.GetTimestamp());
        Volatile.Write(ref _status, response.Response.Span[0]);
        if (applied() >= response.Index)
            peers?.ClearDiscovered();
    }

    private async Task RunHeartbeatsAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await SendHeartbeatAsync(options.HeartbeatInterval * 2, cancellationToken);
                if (Status == BrokerHeartbeatStatus.Unknown && !_isLeaving)
                    await RegisterAsync(_broker!, cancellationToken); // Heartbeats start after RegisterAsync.

                // While fenced, send heartbeats more often, so that the broker is unfenced as soon as it catches up.
                await Task.Delay(
                    Status == BrokerHeartbeatStatus.Active || _isLeaving
                        ? options.HeartbeatInterval
                        : options.RetryInterval,
                    time,
                    cancellationToken
                );
            }
            catch (MetadataUnavailableException e)
            {
                // Do not warn about an ordinary failover, which is shorter than the session timeout.
                if (TimeSinceResponse >= options.Timeout)
                    ControllerLog.NoController(logger, e.Error);
                await BackoffAsync(cancellationToken);
            }
            catch (BrokerStartException e)
            {
                _rejected.SetResult(e);
                return;
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task<(MetadataResult Result, NodeId Controller)> TryRegisterAsync(CancellationToken cancellationToken)
    {
        try
        {
            // _broker is not null: it is set before the first registration attempt.
            var request = new RegistrationRequest(self.Incarnation, _broker!).Encode();
            var response = await calls.CallAsync(
                PeerCallKind.RegisterBroker,
                request,
                options.RequestTimeout,
                cancellationToken
            );
            Volatile.Write(ref _lastResponse, time.GetTimestamp());
            var result = ResultCodec.Decode(response.Response);
            if (result.Succeeded)
                RegisteredAt = response.Index;
            if (result.Error is ErrorCode.DuplicateBrokerRegistration or ErrorCode.NotController)
                ControllerLog.RegistrationRefused(logger, result.Error, result.Message ?? "");
            return (result, response.Controller);
        }
        catch (MetadataUnavailableException e)
        {
            if (upgrade.IsExpected)
                ControllerLog.UpgradeAwaitsController(logger, e.Error);
            else
                ControllerLog.NoController(logger, e.Error);
            return (new MetadataResult(ErrorCode.NotController, e.Message), NodeId.None);
        }
    }

    private async Task BackoffAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(options.RetryInterval, time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The heartbeat loop checks the token and exits.
        }
    }

    private BrokerStartException RejectionError(MetadataResult result) =>
        new(
            result.Error == ErrorCode.DuplicateBrokerRegistration
                ? $"Broker {self.Node} is already running elsewhere: {result.Message} Give this broker another node.id, or stop the other one."
                : $"The controller rejected this broker's registration: {result.Message ?? result.Error.ToString()}"
                    + (result.Error == ErrorCode.UnsupportedVersion && upgrade.IsExpected ? $" {upgrade.Remedy}" : "")
        );
}

/// <summary>Timing of broker sessions with the controller.</summary>
internal sealed record SessionOptions
{
    /// <summary>
    /// The time without heartbeats after which the controller fences a broker. Covers several missed heartbeats and
    /// transient pauses.
    /// </summary>
    internal TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>
    /// Covers the time from the grant of a restart lease to the holder's SIGTERM, its shutdown and its fencing. The
    /// restart check of every other broker then counts the holder as down.
    /// </summary>
    internal TimeSpan RestartLeaseDuration => Timeout * 10;

    /// <summary>Time without a controller's response after which a broker treats its metadata as stale.</summary>
    internal TimeSpan ControllerTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The heartbeat interval of an unfenced broker.</summary>
    internal TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    internal TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The timeout for one controller call, including retries.</summary>
    internal TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time that startup waits for the session of another broker with the same id to expire. Longer than
    /// <see cref="Timeout"/>.
    /// </summary>
    internal TimeSpan DuplicateRegistrationTimeout { get; init; } = TimeSpan.FromSeconds(12);
}
