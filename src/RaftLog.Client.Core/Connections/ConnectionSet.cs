namespace RaftLog.Client.Connections;

/// <summary>
/// Holds one connection per broker. A connection is opened on first use, and reopened if it has failed or was closed as
/// idle. Thread-safe.
/// </summary>
internal sealed class ConnectionSet(ConnectionServices services) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerAddress, Task<BrokerConnection>> _connections = [];

    /// <summary>
    /// The brokers that accepted the TCP connection in the latest connection attempt. An entry remains after the
    /// attempt fails, because a caller may time out at the same moment and need the entry for its error message.
    /// </summary>
    private readonly HashSet<BrokerAddress> _accepted = [];
    private readonly CancellationTokenSource _shutdown = new();
    private bool _isDisposed;

    /// <summary>Returns the connection to a broker. Concurrent callers share one connection attempt.</summary>
    /// <exception cref="CallFailedException">The broker cannot be reached.</exception>
    internal Task<BrokerConnection> GetAsync(BrokerAddress address, CancellationToken ct)
    {
        Task<BrokerConnection>? opening;
        lock (_gate)
        {
            Disposal.ThrowIfClient(_isDisposed);
            var isUsable =
                _connections.TryGetValue(address, out opening)
                && (!opening.IsCompleted || (opening.IsCompletedSuccessfully && opening.Result.TryReuse()));
            if (!isUsable)
                _connections[address] = opening = OpenAsync(address, _shutdown.Token);
        }

        return opening!.WaitAsync(ct); // The task is not null: it was found or created above.
    }

    /// <summary>Returns the start of the error message for a connection that takes too long to open.</summary>
    internal string DescribeOpening(BrokerAddress address)
    {
        lock (_gate)
        {
            if (!_accepted.Contains(address))
                return "The broker did not accept the connection";
        }

        return services.Tokens is { IsWaiting: true } tokens
            ? tokens.NoResponseMessage
            : BrokerConnection.NoResponseAfterConnect;
    }

    public void Dispose()
    {
        Task<BrokerConnection>[] connections;
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            connections = [.. _connections.Values];
            _connections.Clear();
        }

        // A connection that is still opening either observes the cancellation or is closed once it opens.
        _shutdown.Cancel();
        foreach (var connection in connections)
        {
            _ = connection.ContinueWith(
                static opened =>
                {
                    if (opened.IsCompletedSuccessfully)
                        opened.Result.Dispose();
                    else
                        _ = opened.Exception;
                },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }

        _shutdown.Dispose();
    }

    private async Task<BrokerConnection> OpenAsync(BrokerAddress address, CancellationToken ct)
    {
        SetAccepted(isAccepted: false);
        return await BrokerConnection
            .OpenAsync(address, services, () => SetAccepted(isAccepted: true), ct)
            .ConfigureAwait(false);

        void SetAccepted(bool isAccepted)
        {
            lock (_gate)
                _ = isAccepted ? _accepted.Add(address) : _accepted.Remove(address);
        }
    }
}
