namespace RaftLog.Client.Connections;

/// <summary>One connection to each broker, opened when it is first needed and again after it broke or was idle. Thread-safe.</summary>
internal sealed class ConnectionSet(ConnectionServices services) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerAddress, Task<BrokerConnection>> _connections = [];

    /// <summary>Brokers that accepted the latest connection attempt. An entry outlives a failed attempt, because a caller's timeout may fire at the same moment.</summary>
    private readonly HashSet<BrokerAddress> _accepted = [];
    private readonly CancellationTokenSource _end = new();
    private bool _isDisposed;

    /// <summary>The connection to a broker. Who comes while it is being opened waits for the same one.</summary>
    /// <exception cref="CallFailedException">The broker cannot be reached.</exception>
    internal Task<BrokerConnection> GetAsync(BrokerAddress address, CancellationToken ct)
    {
        Task<BrokerConnection>? opening;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(RaftLogClient));
            var isUsable = _connections.TryGetValue(address, out opening)
                && (!opening.IsCompleted || (opening.IsCompletedSuccessfully && opening.Result.TryReuse()));
            if (!isUsable) _connections[address] = opening = OpenAsync(address, _end.Token);
        }

        return opening!.WaitAsync(ct); // found or made
    }

    /// <summary>What to say of a broker whose connection takes too long to open, as the beginning of a sentence.</summary>
    internal string DescribeOpening(BrokerAddress address)
    {
        lock (_gate)
        {
            if (!_accepted.Contains(address)) return "It did not accept the connection";
        }

        return services.Tokens is { IsWaiting: true } tokens ? tokens.Silence : BrokerConnection.SilentOpening;
    }

    public void Dispose()
    {
        Task<BrokerConnection>[] connections;
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            connections = [.. _connections.Values];
            _connections.Clear();
        }

        // One that is being opened sees the cancellation, or is closed when it is there.
        _end.Cancel();
        foreach (var connection in connections)
        {
            _ = connection.ContinueWith(
                static opened =>
                {
                    if (opened.IsCompletedSuccessfully) opened.Result.Dispose();
                    else _ = opened.Exception;
                },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }

        _end.Dispose();
    }

    private async Task<BrokerConnection> OpenAsync(BrokerAddress address, CancellationToken ct)
    {
        Note(isAccepted: false);
        return await BrokerConnection.OpenAsync(address, services, () => Note(isAccepted: true), ct).ConfigureAwait(false);

        void Note(bool isAccepted)
        {
            lock (_gate) _ = isAccepted ? _accepted.Add(address) : _accepted.Remove(address);
        }
    }
}
