using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>
/// Sends requests that any broker can serve immediately, with a short timeout so that a frozen broker is skipped
/// quickly. Thread-safe.
/// </summary>
/// <remarks>
/// A timeout closes its connection, so these requests use separate connections. When no broker responds in time the
/// cluster may just be slow: the timeout then doubles, up to <see cref="RaftLogClientOptions.RequestTimeout"/>, until
/// responses are fast again.
/// </remarks>
internal sealed class BrokerProbes(RaftLogClientOptions options, BrokerCalls calls)
{
    private long _timeoutTicks = calls.ProbeTimeout.Ticks;

    /// <summary>Tries the brokers in turn until one responds.</summary>
    /// <inheritdoc cref="BrokerCalls.RequestAnyAsync"/>
    internal async Task<PooledResponse<TResponse>> RequestAnyAsync<TRequest, TResponse>(
        ClusterView view,
        TRequest request,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null,
        TimeSpan lastTimeout = default
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        // A caller that sets lastTimeout is checking reachability and needs a quick result.
        if (lastTimeout > TimeSpan.Zero)
            return await calls
                .RequestAnyAsync<TRequest, TResponse>(view, request, calls.ProbeTimeout, ct, retryDeadline, lastTimeout)
                .ConfigureAwait(false);
        var (timeout, start) = (Timeout, options.TimeProvider.GetTimestamp());
        try
        {
            var response = await calls
                .RequestAnyAsync<TRequest, TResponse>(view, request, timeout, ct, retryDeadline)
                .ConfigureAwait(false);
            RecordResponse(start);
            return response;
        }
        catch (CallFailedException)
        {
            RecordNoResponse(start, timeout);
            throw;
        }
    }

    /// <summary>Tries the brokers in turn until a response is accepted. Does not fail if no broker responds.</summary>
    /// <param name="view">The known brokers.</param>
    /// <param name="request">Creates the next request.</param>
    /// <param name="accept">Handles a response. Returns false to try the next broker too.</param>
    internal async Task RequestUntilAsync<TRequest, TResponse>(
        ClusterView view,
        Func<TRequest> request,
        Func<TResponse, bool> accept
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var (timeout, start, hasResponse) = (Timeout, options.TimeProvider.GetTimestamp(), false);
        foreach (var broker in calls.Candidates(view))
        {
            try
            {
                using var response = await calls
                    .RequestAsync<TRequest, TResponse>(broker, request(), timeout, CancellationToken.None)
                    .ConfigureAwait(false);
                hasResponse = true;
                RecordResponse(start);
                if (accept(response.Body))
                    return;
            }
            catch (CallFailedException)
            {
                // Another broker may respond.
            }
        }

        if (!hasResponse)
            RecordNoResponse(start, timeout);
    }

    /// <summary>Sends one broker a request whose response does not matter. Never fails.</summary>
    internal async Task NotifyAsync<TRequest, TResponse>(BrokerAddress broker, TRequest request, short versionMax)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        try
        {
            var connection = await calls.ConnectAsync(broker, Timeout, CancellationToken.None).ConfigureAwait(false);
            using var response = await connection
                .CallAsync<TRequest, TResponse>(request, Timeout, CancellationToken.None, versionMax: versionMax)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is CallFailedException or ObjectDisposedException or OperationCanceledException)
        {
            // The broker is unreachable, or the client is disposed.
        }
    }

    private TimeSpan Timeout
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _timeoutTicks));
        set => Volatile.Write(ref _timeoutTicks, value.Ticks);
    }

    private void RecordResponse(long start)
    {
        if (options.TimeProvider.GetElapsedTime(start) < calls.ProbeTimeout / 2)
            Timeout = calls.ProbeTimeout;
    }

    private void RecordNoResponse(long start, TimeSpan timeout)
    {
        // A refused connection fails at once, and is no sign of a slow broker.
        if (options.TimeProvider.GetElapsedTime(start) > timeout / 2)
            Timeout = timeout * 2 < options.RequestTimeout ? timeout * 2 : options.RequestTimeout;
    }
}
