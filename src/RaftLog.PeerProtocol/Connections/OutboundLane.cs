using System.Net.Sockets;
using System.Security.Authentication;
using RaftLog.PeerProtocol.Handshake;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Keeps one connection to a peer: dials, waits for its end, dials again. The first attempt after a connection that lasted comes at once,
/// later ones after a delay that doubles up to a bound below an election timeout, with jitter.
/// </summary>
internal sealed class OutboundLane : IAsyncDisposable
{
    private readonly TransportContext _context;
    private readonly PeerLink _link;
    private readonly PeerDialler _dialler;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly List<OutboundConnection> _retiring = [];
    private TaskCompletionSource<OutboundConnection> _next = NewNext();
    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _kick = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OutboundConnection? _current;
    private Task _loop = Task.CompletedTask;
    private int _failures;

    internal OutboundLane(TransportContext context, PeerLink link, PeerLane lane)
    {
        _context = context;
        _link = link;
        _dialler = new PeerDialler(context);
        Lane = lane;
    }

    internal PeerLane Lane { get; }

    internal PeerCounters Counters => _link.Counters;

    /// <summary>The connection, when there is one that takes messages.</summary>
    internal OutboundConnection? Current => Volatile.Read(ref _current);

    /// <summary>The connection for Raft messages; null while there is none, or one that takes requests only.</summary>
    internal OutboundConnection? ForRaft => Current is { Handshake.IsCallsOnly: false } current ? current : null;

    /// <summary>Completes when the peer has said what it remembers of this broker's directory, or could not be reached at the first attempt.</summary>
    internal Task Tried => _tried.Task;

    internal void Start() => _loop = Task.Run(RunAsync);

    /// <summary>
    /// The peer was just heard: dials at once if it is waiting to. A connection to an earlier start of the same node is to a process that
    /// is no more, whatever TCP believes.
    /// </summary>
    internal void Heard(PeerIdentity peer)
    {
        if (Current is { } current && current.Handshake.Peer.NodeUuid == peer.NodeUuid && current.Handshake.Peer.Incarnation != peer.Incarnation)
            current.Close("the other broker was restarted");
        lock (_gate) _kick.TrySetResult();
    }

    /// <summary>The connection, or the next one made.</summary>
    /// <exception cref="PeerCallException">The next attempt failed.</exception>
    internal Task<OutboundConnection> GetAsync()
    {
        lock (_gate) return _current is { } current ? Task.FromResult(current) : _next.Task;
    }

    internal void Tick()
    {
        Current?.Tick();
        lock (_gate)
        {
            foreach (var retired in _retiring) retired.Tick();
        }
    }

    internal void OnRoom() => _link.OnRoom(Lane);

    internal void PongReceived(OutboundConnection connection, ulong number)
    {
        if (Lane == PeerLane.Bulk && connection == Current) _link.CatchUp.OnPong(number);
    }

    /// <summary>Closes the connection and waits until nothing runs any more.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Current?.Close("this broker closed it");
        lock (_gate)
        {
            foreach (var retired in _retiring.ToArray()) retired.Close("this broker closed it");
        }

        await _loop;
        lock (_gate) Fail(new PeerCallException($"Node {_link.Node} is not a peer any more."));
        _stop.Dispose();
    }

    private static TaskCompletionSource<OutboundConnection> NewNext()
    {
        var next = new TaskCompletionSource<OutboundConnection>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Nobody need be waiting when an attempt fails.
        _ = next.Task.ContinueWith(static task => task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        return next;
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            if (await TryDialAsync() is not { } connection)
            {
                _failures++;
                _tried.TrySetResult();
            }
            else
            {
                var began = _context.Options.Time.GetTimestamp();
                await ServeAsync(connection);
                _failures = _context.Options.Time.GetElapsedTime(began) >= _context.Options.ReconnectDelayMax || connection.Reason is null ? 0 : _failures + 1;
            }

            if (_failures > 0 && !_stop.IsCancellationRequested) await BackOffAsync();
        }
    }

    private async Task<OutboundConnection?> TryDialAsync()
    {
        LinkFailure failure;
        try
        {
            return await _dialler.DialAsync(this, _link.Address, _link.Node, _stop.Token);
        }
        catch (HandshakeRefusedException refused)
        {
            failure = LinkFailure.Of(refused);
            LogRefusal(refused);

            // What is configured wrongly does not mend within milliseconds.
            _failures += 8;
        }
        catch (Exception failed) when (failed is IOException or SocketException or AuthenticationException or OperationCanceledException or ObjectDisposedException)
        {
            failure = LinkFailure.Of(failed);
            if (!_stop.IsCancellationRequested) Log.Unreachable(_context.Logger, _link.Node, _link.Address, failure.Reason);
        }
#pragma warning disable CA1031 // The seam of a lane: it must go on dialling whatever happens to one attempt.
        catch (Exception unforeseen)
#pragma warning restore CA1031
        {
            failure = LinkFailure.Of(unforeseen);
            Log.ConnectionFailed(_context.Logger, _link.Node, unforeseen);
        }

        _link.LastFailure = failure;
        lock (_gate) Fail(new PeerCallException($"Node {_link.Node} at {_link.Address} cannot be reached: {failure.Reason}."));
        return null;
    }

    private void Fail(PeerCallException exception)
    {
        _next.TrySetException(exception);
        _next = NewNext();
    }

    private async Task ServeAsync(OutboundConnection connection)
    {
        Log.Connected(_context.Logger, _link.Node, _link.Address, Lane, connection.Handshake.Version);
        Interlocked.Increment(ref Counters.Connects);
        var reading = connection.RunAsync();
        lock (_gate)
        {
            Volatile.Write(ref _current, connection);
            _next.TrySetResult(connection);
            _next = NewNext();
        }

        if (_stop.IsCancellationRequested) connection.Close("this broker closed it");

        // It may have been made just before this node joined its cluster.
        if (connection.Handshake.IsBeforeCluster && _context.ClusterId is not null) connection.Retire();
        _link.OnConnected(this, connection);
        if (connection.Handshake.RememberedAge > 0) _ = PassAsync(connection);
        else _tried.TrySetResult();
        await connection.Over;
        lock (_gate)
        {
            Volatile.Write(ref _current, null);
            if (!reading.IsCompleted) _retiring.Add(connection);
        }

        _link.OnDisconnected(this, connection);
        if (connection.Reason is { } reason)
        {
            _link.LastFailure = new LinkFailure(reason);
            if (!_stop.IsCancellationRequested) Log.Lost(_context.Logger, _link.Node, _link.Address, reason);
        }

        _ = ForgetAsync(connection, reading);
    }

    /// <summary>This broker's directory went back in time, as the peer remembers: it gets Raft messages on the next connection, once they are to be trusted.</summary>
    private async Task PassAsync(OutboundConnection connection)
    {
        try
        {
            await _context.Options.Ages!.PassAsync(connection.Handshake.Peer, connection.Handshake.RememberedAge);
            connection.Retire();
        }
#pragma warning disable CA1031 // Whatever it was: this connection carries no Raft message, and so nothing that the peer could believe.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Log.NotPassed(_context.Logger, _link.Node, failure);
        }
    }

    private async Task ForgetAsync(OutboundConnection connection, Task reading)
    {
        await reading;
        lock (_gate) _retiring.Remove(connection);
    }

    private async Task BackOffAsync()
    {
        var delay = _context.Options.ReconnectDelayMin * Math.Pow(2, Math.Min(_failures - 1, 16));
        if (delay > _context.Options.ReconnectDelayMax) delay = _context.Options.ReconnectDelayMax;

        // Jitter of a half, so that the brokers of a cluster do not dial a returning one in step.
#pragma warning disable CA5394 // Not a secret.
        delay *= 0.5 + (Random.Shared.NextDouble() / 2);
#pragma warning restore CA5394
        Task kick;
        lock (_gate)
        {
            _kick = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            kick = _kick.Task;
        }

        using var awake = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        await Task.WhenAny(Task.Delay(delay, _context.Options.Time, awake.Token), kick);
        await awake.CancelAsync();
    }

    private void LogRefusal(HandshakeRefusedException refused)
    {
        if (refused.IsFromPeer) Log.RefusedByPeer(_context.Logger, _link.Node, _link.Address, refused.Code, refused.Message);
        else Log.PeerRefused(_context.Logger, _link.Node, _link.Address, refused.Code, refused.Message);
    }
}
