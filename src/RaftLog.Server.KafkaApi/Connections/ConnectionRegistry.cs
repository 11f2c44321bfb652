using Microsoft.Extensions.Logging;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Connections;

/// <summary>
/// Tracks open connections, checks their timeouts and certificates on one shared timer, and drains them at shutdown.
/// The timer runs only while there are connections.
/// </summary>
internal sealed class ConnectionRegistry : IDisposable
{
    /// <summary>The time for a broker's leadership transfers after its disk has failed.</summary>
    private static readonly TimeSpan TransferTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly HashSet<ClientConnection> _connections = [];
    private readonly ConnectionLimits _options;
    private readonly Func<bool> _isMemoryExhausted;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private readonly ITimer _disconnectTimer;
    private TaskCompletionSource? _empty;
    private bool _isDraining;

    internal ConnectionRegistry(
        ConnectionLimits options,
        Func<bool> isMemoryExhausted,
        TimeProvider time,
        ILogger logger
    )
    {
        _options = options;
        _isMemoryExhausted = isMemoryExhausted;
        _logger = logger;
        _timer = time.CreateTimer(
            static state => ((ConnectionRegistry)state!).Sweep(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _disconnectTimer = time.CreateTimer(
            _ => Abort(ConnectionCloseReason.StaleMetadata),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    internal int Count
    {
        get
        {
            lock (_lock)
                return _connections.Count;
        }
    }

    /// <summary>Adds a connection. Returns false if the broker is stopping and the connection must close.</summary>
    internal bool TryAdd(ClientConnection connection)
    {
        lock (_lock)
        {
            if (_isDraining)
                return false;
            _connections.Add(connection);
            if (_connections.Count == 1)
                _timer.Change(_options.SweepInterval, _options.SweepInterval);
            return true;
        }
    }

    internal void Remove(ClientConnection connection)
    {
        lock (_lock)
        {
            if (!_connections.Remove(connection) || _connections.Count > 0)
                return;
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _empty?.TrySetResult();
        }
    }

    /// <summary>
    /// Stops reading from all connections and closes each when its in-flight requests finish. Long polls complete
    /// immediately.
    /// </summary>
    /// <param name="deadline">Aborts the remaining connections when cancelled.</param>
    internal async Task DrainAsync(CancellationToken deadline)
    {
        Task empty;
        lock (_lock)
        {
            _isDraining = true;
            _empty ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_connections.Count == 0)
                _empty.TrySetResult();
            empty = _empty.Task;
        }

        foreach (var connection in Snapshot())
            connection.Drain();
        try
        {
            await empty.WaitAsync(deadline);
        }
        catch (OperationCanceledException)
        {
            var rest = Snapshot();
            ConnectionLog.DrainCutOff(_logger, rest.Length);
            foreach (var connection in rest)
                connection.Abort(ConnectionCloseReason.Drained);
        }
    }

    /// <summary>Unmutes all throttled clients, because the quotas have changed.</summary>
    internal void UnmuteAll()
    {
        foreach (var connection in Snapshot())
            connection.Unmute();
    }

    /// <summary>
    /// Disconnects all clients once, after a failed disk's leaderships have moved. Responses are ordered, so a request
    /// that waits for the disk would otherwise withhold the redirects for the connection's other partitions.
    /// </summary>
    internal void DisconnectAfterTransfers() => _disconnectTimer.Change(TransferTime, Timeout.InfiniteTimeSpan);

    /// <summary>Aborts all connections, which clients take for a network failure.</summary>
    internal void Abort(ConnectionCloseReason reason = ConnectionCloseReason.ByClient)
    {
        foreach (var connection in Snapshot())
            connection.Abort(reason);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _disconnectTimer.Dispose();
    }

    private void Sweep()
    {
        // Check the memory once per sweep, so that all stalled connections are closed. Closing only enough of them to
        // get below the limit would leave no memory for the clients that do read their responses.
        var isMemoryNeeded = _isMemoryExhausted();
        foreach (var connection in Snapshot())
        {
            connection.CheckTimeouts();
            connection.CloseIfStalled(isMemoryNeeded);
            connection.CheckCertificate();
        }
    }

    private ClientConnection[] Snapshot()
    {
        lock (_lock)
            return [.. _connections];
    }
}
