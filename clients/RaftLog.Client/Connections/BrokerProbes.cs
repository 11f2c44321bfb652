using RaftLog.Client.Metadata;

namespace RaftLog.Client.Connections;

/// <summary>
/// Sends requests that any broker can serve immediately, with a short timeout so that a frozen broker is skipped quickly. Thread-safe.
/// </summary>
/// <remarks>
/// A timeout closes its connection, so probes have connections of their own. When no broker responds in time the cluster may just be slow: the timeout then
/// doubles, up to <see cref="RaftLogClientOptions.RequestTimeout"/>, until responses are fast again.
/// </remarks>
internal sealed class BrokerProbes(RaftLogClientOptions options, BrokerCalls calls)
{
    private long _timeoutTicks = calls.LookTimeout.Ticks;

    /// <summary>Tries the brokers in turn until one responds.</summary>
    /// <inheritdoc cref="BrokerCalls.AskAnyAsync"/>
    internal async Task<PooledResponse<TResponse>> AskAnyAsync<TRequest, TResponse>(
        ClusterView view, TRequest request, CancellationToken ct, RetryDeadline? retryDeadline = null, TimeSpan lastTimeout = default)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        // A caller that sets lastTimeout is checking reachability and needs a quick result.
        if (lastTimeout > TimeSpan.Zero) return await calls.AskAnyAsync<TRequest, TResponse>(view, request, calls.LookTimeout, ct, retryDeadline, lastTimeout).ConfigureAwait(false);
        var (timeout, start) = (Timeout, options.TimeProvider.GetTimestamp());
        try
        {
            var answer = await calls.AskAnyAsync<TRequest, TResponse>(view, request, timeout, ct, retryDeadline).ConfigureAwait(false);
            NoteResponse(start);
            return answer;
        }
        catch (CallFailedException)
        {
            NoteNoResponse(start, timeout);
            throw;
        }
    }

    /// <summary>Tries the brokers in turn until a response is accepted. Does not fail if no broker responds.</summary>
    /// <param name="view">The known brokers.</param>
    /// <param name="request">Creates the next request.</param>
    /// <param name="accept">Handles a response. Returns false to try the next broker too.</param>
    internal async Task AskUntilAsync<TRequest, TResponse>(ClusterView view, Func<TRequest> request, Func<TResponse, bool> accept)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var (timeout, start, hasResponse) = (Timeout, options.TimeProvider.GetTimestamp(), false);
        foreach (var broker in calls.Any(view))
        {
            try
            {
                using var answer = await calls.AskAsync<TRequest, TResponse>(broker, request(), timeout, CancellationToken.None).ConfigureAwait(false);
                hasResponse = true;
                NoteResponse(start);
                if (accept(answer.Body)) return;
            }
            catch (CallFailedException)
            {
                // Another broker may respond.
            }
        }

        if (!hasResponse) NoteNoResponse(start, timeout);
    }

    /// <summary>Sends one broker a request whose response does not matter. Never fails.</summary>
    internal async Task NotifyAsync<TRequest, TResponse>(BrokerAddress broker, TRequest request, short versionMax)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        try
        {
            var connection = await calls.ConnectAsync(broker, Timeout, CancellationToken.None).ConfigureAwait(false);
            using var answer = await connection.CallAsync<TRequest, TResponse>(request, Timeout, CancellationToken.None, versionMax: versionMax)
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

    private void NoteResponse(long start)
    {
        if (options.TimeProvider.GetElapsedTime(start) < calls.LookTimeout / 2) Timeout = calls.LookTimeout;
    }

    private void NoteNoResponse(long start, TimeSpan timeout)
    {
        // A refused connection fails at once, and is no sign of a slow broker.
        if (options.TimeProvider.GetElapsedTime(start) > timeout / 2) Timeout = timeout * 2 < options.RequestTimeout ? timeout * 2 : options.RequestTimeout;
    }
}
