using RaftLog.PeerProtocol.Handshake;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Maintains one connection to a peer. If a stable connection is lost, the lane reconnects immediately. Further
/// attempts use exponential backoff with jitter, capped below the election timeout.
/// </summary>
internal sealed class OutboundLane : IAsyncDisposable
{
    /// <summary>The number of read timeouts within which a second loss of the connection counts as a failure.</summary>
    private const int FailureWindowInReadTimeouts = 5;

    private readonly TransportContext _context;
    private readonly PeerLink _link;
    private readonly PeerDialler _dialler;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly List<OutboundConnection> _retiring = [];
    private TaskCompletionSource<OutboundConnection> _next = NewNext();
    private readonly TaskCompletionSource _firstAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _skipBackoff = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OutboundConnection? _current;
    private Task _loop = Task.CompletedTask;
    private volatile int _failures;
    private long _lostAt;
    private bool _dialsFallback;
    private volatile bool _wasLostTwice;

    internal OutboundLane(TransportContext context, PeerLink link, LaneKind kind)
    {
        _context = context;
        _link = link;
        _dialler = new PeerDialler(
            context,
            kind == LaneKind.Bulk ? PeerLane.Bulk : PeerLane.Urgent,
            context.Options.SharedSecrets
        );
        Kind = kind;
    }

    internal LaneKind Kind { get; }

    /// <summary>Set for a lane that carries appends, before it starts.</summary>
    internal AppendSender? Appends { get; set; }

    internal PeerCounters Counters => _link.Counters;

    /// <summary>The connection that accepts messages; null if none.</summary>
    internal OutboundConnection? Current => Volatile.Read(ref _current);

    /// <summary>
    /// The connection for Raft messages; null if the lane is disconnected or its connection allows only RPCs.
    /// </summary>
    internal OutboundConnection? RaftConnection => Current is { Handshake.IsCallsOnly: false } current ? current : null;

    /// <summary>
    /// Completes when a connection attempt has failed, or when a handshake as a cluster member has succeeded and the
    /// peer found no rollback of this broker's data directory.
    /// </summary>
    internal Task FirstAttempt => _firstAttempt.Task;

    /// <summary>
    /// True if the lane cannot connect, or has recently lost two connections in a row, as on a path that drops all
    /// large packets. A link that is only slow keeps its connections, unless it also drops many packets.
    /// </summary>
    internal bool IsFailing => Current is null ? _failures > 1 : _wasLostTwice && WasLostRecently;

    private bool WasLostRecently =>
        Volatile.Read(ref _lostAt) is not 0 and var at
        && _context.Options.Time.GetElapsedTime(at) < FailureWindowInReadTimeouts * _context.ReadTimeout;

    internal void Start() => _loop = Task.Run(RunAsync);

    /// <summary>
    /// Called when the peer has connected to this broker. Ends any reconnect backoff. Also closes a connection to an
    /// earlier incarnation of the peer: that process is dead, even if TCP has not noticed.
    /// </summary>
    internal void OnPeerConnected(PeerIdentity peer)
    {
        if (
            Current is { } current
            && current.Handshake.Peer.NodeUuid == peer.NodeUuid
            && current.Handshake.Peer.Incarnation != peer.Incarnation
        )
            current.Close("the peer restarted");
        lock (_gate)
            _skipBackoff.TrySetResult();
    }

    /// <summary>Returns the current connection, or waits for the next connection attempt.</summary>
    /// <exception cref="PeerCallException">The next attempt failed.</exception>
    internal Task<OutboundConnection> GetAsync()
    {
        lock (_gate)
            return _current is { } current ? Task.FromResult(current) : _next.Task;
    }

    internal void Tick()
    {
        Current?.Tick(maySkip: Kind != LaneKind.Urgent && _link.Urgent.Current is { IsPongOverdue: false });
        lock (_gate)
        {
            foreach (var retired in _retiring)
                retired.Tick(maySkip: false);
        }
    }

    internal void OnCapacityAvailable() => _link.OnCapacityAvailable(this);

    /// <summary>Closes the connections and waits for the reconnect loop to stop.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Current?.Close("closed by this broker");
        lock (_gate)
        {
            foreach (var retired in _retiring.ToArray())
                retired.Close("closed by this broker");
        }

        await _loop;
        lock (_gate)
            Fail(new PeerCallException($"Node {_link.Node} is no longer a peer."));
        _stop.Dispose();
    }

    private static TaskCompletionSource<OutboundConnection> NewNext()
    {
        var next = new TaskCompletionSource<OutboundConnection>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Observe the exception, because a failed attempt may have no waiter.
        _ = next.Task.ContinueWith(
            static task => task.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
        return next;
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            var address = (_dialsFallback ? _link.Address.Fallback : null) ?? _link.Address;
            if (await TryDialAsync(address) is not { } connection)
            {
                _dialsFallback = !_dialsFallback;
                _failures++;
                _firstAttempt.TrySetResult();
            }
            else
            {
                var began = _context.Options.Time.GetTimestamp();
                await ServeAsync(connection, address);
                _failures =
                    _context.Options.Time.GetElapsedTime(began) >= _context.Options.ReconnectDelayMax
                    || connection.Reason is null
                        ? 0
                        : _failures + 1;
            }

            if (_failures > 0 && !_stop.IsCancellationRequested)
                await BackOffAsync();
        }
    }

    private async Task<OutboundConnection?> TryDialAsync(PeerAddress address)
    {
        LinkFailure failure;
        try
        {
            var dialled = await _dialler.DialAsync(address, _link.Node, _stop.Token);
            if (dialled.TlsFailure is { } reason)
                Log.DialledWithoutTls(_context.Logger, _link.Node, address, reason);
            return new OutboundConnection(_context, this, dialled);
        }
        catch (HandshakeRejectedException rejected)
        {
            failure = LinkFailure.Of(rejected);
            LogRejection(rejected, address);

            // Back off further: a misconfiguration is not fixed within milliseconds.
            _failures += 8;
        }
        catch (Exception failed) when (PeerDialler.IsUnreachable(failed))
        {
            failure = LinkFailure.Of(failed);
            if (!_stop.IsCancellationRequested)
                Log.Unreachable(_context.Logger, _link.Node, address, failure.Reason);
        }
#pragma warning disable CA1031 // The lane's exception boundary: it must keep reconnecting after any error.
        catch (Exception unexpected)
#pragma warning restore CA1031
        {
            failure = LinkFailure.Of(unexpected);
            Log.ConnectionFailed(_context.Logger, _link.Node, unexpected);
        }

        _link.LastFailure = failure;
        lock (_gate)
            Fail(new PeerCallException($"Node {_link.Node} at {address} cannot be reached: {failure.Reason}."));
        return null;
    }

    private void Fail(PeerCallException exception)
    {
        _next.TrySetException(exception);
        _next = NewNext();
    }

    private async Task ServeAsync(OutboundConnection connection, PeerAddress address)
    {
        Log.Connected(_context.Logger, _link.Node, address, Kind, connection.Handshake.Version);
        if (address == _link.Address.Fallback && Kind == LaneKind.Urgent)
            Log.ConnectedAtFallback(_context.Logger, _link.Node, address, _link.Address);
        Interlocked.Increment(ref Counters.Connects);
        var reading = connection.RunAsync();
        lock (_gate)
        {
            Volatile.Write(ref _current, connection);
            _next.TrySetResult(connection);
            _next = NewNext();
        }

        if (_stop.IsCancellationRequested)
            connection.Close("closed by this broker");

        // The handshake may have started just before this node joined its cluster.
        if (connection.Handshake.IsBeforeCluster && _context.ClusterId is not null)
            connection.Retire();
        _link.OnConnected(connection);
        if (connection.Handshake.RememberedAge > 0)
            _ = HandleRollbackAsync(connection);
        else if (!connection.Handshake.IsBeforeCluster)
            _firstAttempt.TrySetResult();
        await connection.Ended;
        lock (_gate)
        {
            Volatile.Write(ref _current, null);
            if (!reading.IsCompleted)
                _retiring.Add(connection);
        }

        _link.OnDisconnected(this, connection);
        if (connection.Reason is { } reason)
        {
            _wasLostTwice = WasLostRecently;
            Volatile.Write(ref _lostAt, _context.Options.Time.GetTimestamp());
            _link.LastFailure = new LinkFailure(reason);
            if (!_stop.IsCancellationRequested)
                Log.Lost(_context.Logger, _link.Node, address, reason);
        }

        _ = RemoveWhenDrainedAsync(connection, reading);
    }

    /// <summary>
    /// Handles the peer's report that this broker's data directory was rolled back. Reconnects once it is safe to send
    /// Raft messages.
    /// </summary>
    private async Task HandleRollbackAsync(OutboundConnection connection)
    {
        try
        {
            await _context.Options.Generations!.AdvancePastAsync(
                connection.Handshake.Peer,
                connection.Handshake.RememberedAge
            );
            connection.Retire();
        }
#pragma warning disable CA1031 // Any failure is safe here, because this connection carries no Raft messages.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Log.NotPassed(_context.Logger, _link.Node, failure);
        }
    }

    private async Task RemoveWhenDrainedAsync(OutboundConnection connection, Task reading)
    {
        await reading;
        lock (_gate)
            _retiring.Remove(connection);
    }

    private async Task BackOffAsync()
    {
        var delay = ExponentialBackoff.Delay(
            _context.Options.ReconnectDelayMin,
            _context.Options.ReconnectDelayMax,
            _failures
        );

        // Up to 50% jitter, so that the brokers do not all reconnect to a restarted broker at once.
#pragma warning disable CA5394 // Not a secret.
        delay *= 0.5 + (Random.Shared.NextDouble() / 2);
#pragma warning restore CA5394
        Task skipBackoff;
        lock (_gate)
        {
            _skipBackoff = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            skipBackoff = _skipBackoff.Task;
        }

        using var awake = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        await Task.WhenAny(Task.Delay(delay, _context.Options.Time, awake.Token), skipBackoff);
        await awake.CancelAsync();
    }

    private void LogRejection(HandshakeRejectedException rejected, PeerAddress address)
    {
        if (rejected.IsFromPeer)
            Log.RefusedByPeer(_context.Logger, _link.Node, address, rejected.Code, rejected.Message);
        else
            Log.PeerRefused(_context.Logger, _link.Node, address, rejected.Code, rejected.Message);
    }
}
