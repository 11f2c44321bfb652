using RaftLog.Client.Connections;

namespace RaftLog.Client.Metadata;

/// <summary>Sends requests that any broker can serve.</summary>
internal sealed class BrokerCalls(RaftLogClientOptions options, ConnectionSet connections)
{
    private static readonly TimeSpan ProbeTimeoutMax = TimeSpan.FromSeconds(2);

    private readonly BrokerAddress[] _bootstrap = BrokerAddress.ParseList(options.BootstrapServers);

    /// <summary>The short timeout for requests that any other broker could also serve immediately.</summary>
    internal TimeSpan ProbeTimeout { get; } =
        options.RequestTimeout < ProbeTimeoutMax ? options.RequestTimeout : ProbeTimeoutMax;

    /// <summary>Tries the known brokers in turn until one responds. The bootstrap servers are tried last.</summary>
    /// <param name="view">The known brokers.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The per-broker timeout, applied separately to connecting and to the response.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="retryDeadline">The retry deadline of the enclosing call; null for none.</param>
    /// <param name="lastTimeout">An optional longer timeout for the last broker, which has no fallback.</param>
    /// <exception cref="CallFailedException">
    /// No broker responded. The error is non-retriable only if every broker's error was.
    /// </exception>
    internal async Task<PooledResponse<TResponse>> RequestAnyAsync<TRequest, TResponse>(
        ClusterView view,
        TRequest request,
        TimeSpan timeout,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null,
        TimeSpan lastTimeout = default
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        Problem? problem = null;
        var mayHaveArrived = false;
        var brokers = Candidates(view).ToList();
        foreach (var broker in brokers)
        {
            try
            {
                var limit = broker == brokers[^1] && lastTimeout > timeout ? lastTimeout : timeout;
                return await RequestAsync<TRequest, TResponse>(broker, request, limit, ct, retryDeadline)
                    .ConfigureAwait(false);
            }
            catch (CallFailedException e)
            {
                problem = Problem.OfBrokers(problem, e.Problem);
                mayHaveArrived |= e.MayHaveArrived;
                if (retryDeadline is { HasTime: false })
                    break;
            }
        }

        // The problem is not null: at least one bootstrap server was tried.
        throw new CallFailedException(problem!, mayHaveArrived);
    }

    /// <summary>Returns the brokers to try, shuffled so that a frozen broker does not always come first.</summary>
    internal IEnumerable<BrokerAddress> Candidates(ClusterView view)
    {
        var known = view.Brokers.Values.OrderBy(_ => options.NextRandom(int.MaxValue)).ToArray();
        return known.Concat(_bootstrap).Distinct();
    }

    /// <summary>Sends a request to one broker, without retries.</summary>
    /// <inheritdoc cref="RequestAnyAsync"/>
    /// <exception cref="CallFailedException">The broker did not respond.</exception>
    internal async Task<PooledResponse<TResponse>> RequestAsync<TRequest, TResponse>(
        BrokerAddress broker,
        TRequest request,
        TimeSpan timeout,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null
    )
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var connection = await ConnectAsync(broker, timeout, ct, retryDeadline).ConfigureAwait(false);
        return await connection
            .CallAsync<TRequest, TResponse>(request, retryDeadline?.Limit(timeout) ?? timeout, ct)
            .ConfigureAwait(false);
    }

    /// <summary>Returns the connection to a broker, opening it if necessary.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="timeout">
    /// The maximum wait. After a timeout, the connection attempt continues for later callers.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="retryDeadline">The retry deadline of the enclosing call; null for none.</param>
    /// <exception cref="CallFailedException">The connection attempt failed or timed out.</exception>
    internal async Task<BrokerConnection> ConnectAsync(
        BrokerAddress broker,
        TimeSpan timeout,
        CancellationToken ct,
        RetryDeadline? retryDeadline = null
    )
    {
        var limit = retryDeadline?.Limit(timeout) ?? timeout;
        try
        {
            return await connections
                .GetAsync(broker, ct)
                .WaitAsync(limit, options.TimeProvider, ct)
                .ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            var detail = $"{connections.DescribeOpening(broker)} within {limit.TotalSeconds:0.###} s.";
            throw new CallFailedException(
                new Problem(ErrorCode.NetworkException, broker.ToString(), detail, e),
                mayHaveArrived: false
            );
        }
    }
}
