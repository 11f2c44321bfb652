using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>
/// Sends requests to a group or transaction coordinator, and rediscovers it when it may have moved. Thread-safe.
/// </summary>
internal sealed class Coordinator(ClientCore client, string key, sbyte keyType = 0)
{
    /// <summary>
    /// The timeout for FindCoordinator. It allows the broker time to create the internal topic for a cluster's first
    /// group.
    /// </summary>
    private static readonly TimeSpan FindTimeoutMax = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _findTimeout =
        client.Options.RequestTimeout < FindTimeoutMax ? client.Options.RequestTimeout : FindTimeoutMax;
    private volatile CachedAddress? _cached;

    internal static Coordinator OfTransactions(ClientCore client, string transactionalId) =>
        new(client, transactionalId, keyType: 1);

    /// <summary>Returns the coordinator's address, making one lookup if it is not cached.</summary>
    /// <exception cref="CallFailedException">The lookup failed.</exception>
    internal async ValueTask<BrokerAddress> FindAsync(CancellationToken ct, RetryDeadline? retryDeadline = null)
    {
        if (_cached is { } known)
            return known.Address;
        var request = new FindCoordinatorRequest { Key = key, KeyType = keyType };
        using var response = await client
            .Calls.RequestAnyAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                client.Metadata.View,
                request,
                _findTimeout,
                ct,
                retryDeadline
            )
            .ConfigureAwait(false);
        var body = response.Body;
        if (body.ErrorCode != ErrorCode.None)
            throw new CallFailedException(new Problem(body.ErrorCode, null, body.ErrorMessage), mayHaveArrived: false);
        var address = new BrokerAddress(body.Host, body.Port);
        _cached = new CachedAddress(address);
        return address;
    }

    /// <summary>Returns the connection to the coordinator.</summary>
    /// <inheritdoc cref="BrokerCalls.ConnectAsync"/>
    /// <exception cref="CallFailedException">The coordinator is unknown or unreachable.</exception>
    internal async Task<BrokerConnection> ConnectAsync(
        BrokerCalls calls,
        TimeSpan timeout,
        RetryDeadline retryDeadline,
        CancellationToken ct
    )
    {
        var address = await FindAsync(ct, retryDeadline).ConfigureAwait(false);
        try
        {
            return await calls.ConnectAsync(address, timeout, ct, retryDeadline).ConfigureAwait(false);
        }
        catch (CallFailedException)
        {
            Invalidate();
            throw;
        }
    }

    /// <summary>Sends a request to the coordinator, without retries.</summary>
    /// <param name="calls">Provides the connection.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The request timeout.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="retryDeadline">The retry deadline of the enclosing call; null for none.</param>
    /// <exception cref="CallFailedException">The coordinator is unknown or did not respond.</exception>
    internal async Task<PooledResponse<TResponse>> RequestAsync<TRequest, TResponse>(
        BrokerCalls calls,
        TRequest request,
        TimeSpan timeout,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var address = await FindAsync(ct, retryDeadline).ConfigureAwait(false);
        try
        {
            return await calls
                .RequestAsync<TRequest, TResponse>(address, request, timeout, ct, retryDeadline)
                .ConfigureAwait(false);
        }
        catch (CallFailedException)
        {
            Invalidate();
            throw;
        }
    }

    /// <summary>
    /// Clears the cached address if the error means that the coordinator has moved or is unavailable.
    /// </summary>
    internal void InvalidateOnError(ErrorCode code)
    {
        if (code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable)
            Invalidate();
    }

    internal void Invalidate() => _cached = null;

    private sealed record CachedAddress(BrokerAddress Address);
}
