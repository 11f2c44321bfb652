using RaftLog.Client.Metadata;

namespace RaftLog.Client.Connections;

/// <summary>Requests that any broker answers.</summary>
internal sealed class BrokerCalls(RaftLogClientOptions options, ConnectionSet connections)
{
    private static readonly TimeSpan LookTimeoutMax = TimeSpan.FromSeconds(2);

    private readonly BrokerAddress[] _bootstrap = BrokerAddress.ParseList(options.BootstrapServers);

    /// <summary>How long a broker may take for what any other can answer at once, too.</summary>
    internal TimeSpan LookTimeout { get; } = options.RequestTimeout < LookTimeoutMax ? options.RequestTimeout : LookTimeoutMax;

    /// <summary>Asks the brokers that are known, one after the other, until one answers; those to start from come last.</summary>
    /// <param name="view">Who is known.</param>
    /// <param name="request">What.</param>
    /// <param name="timeout">How long each may take to accept a connection, and again to answer.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <param name="patience">How long the call that this belongs to is tried; null when it has no end.</param>
    /// <param name="lastTimeout">The same for the last one, when it may take longer: nobody is left to turn to.</param>
    /// <exception cref="CallFailedException">None did. Only when none of them can get better by itself does the problem say so.</exception>
    internal async Task<Answer<TResponse>> AskAnyAsync<TRequest, TResponse>(
        ClusterView view, TRequest request, TimeSpan timeout, CancellationToken ct, Patience? patience = null, TimeSpan lastTimeout = default)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        Problem? problem = null;
        var mayHaveArrived = false;
        var brokers = Any(view).ToList();
        foreach (var broker in brokers)
        {
            try
            {
                var limit = broker == brokers[^1] && lastTimeout > timeout ? lastTimeout : timeout;
                return await AskAsync<TRequest, TResponse>(broker, request, limit, ct, patience).ConfigureAwait(false);
            }
            catch (CallFailedException e)
            {
                problem = Problem.OfBrokers(problem, e.Problem);
                mayHaveArrived |= e.MayHaveArrived;
                if (patience is { HasTime: false }) break;
            }
        }

        throw new CallFailedException(problem!, mayHaveArrived); // there is at least one to start from
    }

    /// <summary>All brokers to try. Another one comes first each time, so that one that is frozen is not always in the way.</summary>
    internal IEnumerable<BrokerAddress> Any(ClusterView view)
    {
        var known = view.Brokers.Values.ToArray();
        Random.Shared.Shuffle(known);
        return known.Concat(_bootstrap).Distinct();
    }

    /// <summary>Asks one broker once.</summary>
    /// <inheritdoc cref="AskAnyAsync"/>
    /// <exception cref="CallFailedException">It did not answer.</exception>
    internal async Task<Answer<TResponse>> AskAsync<TRequest, TResponse>(
        BrokerAddress broker, TRequest request, TimeSpan timeout, CancellationToken ct, Patience? patience = null)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var connection = await ConnectAsync(broker, timeout, ct, patience).ConfigureAwait(false);
        return await connection.CallAsync<TRequest, TResponse>(request, patience?.Limit(timeout) ?? timeout, ct).ConfigureAwait(false);
    }

    /// <summary>The connection to one broker.</summary>
    /// <param name="broker">Which.</param>
    /// <param name="timeout">How long it may take to open. It goes on opening for who comes later.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <param name="patience">How long the call that this belongs to is tried; null when it has no end.</param>
    /// <exception cref="CallFailedException">It is not open.</exception>
    internal async Task<BrokerConnection> ConnectAsync(BrokerAddress broker, TimeSpan timeout, CancellationToken ct, Patience? patience = null)
    {
        var limit = patience?.Limit(timeout) ?? timeout;
        try
        {
            return await connections.GetAsync(broker, ct).WaitAsync(limit, options.TimeProvider, ct).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            var detail = $"{connections.DescribeOpening(broker)} within {limit.TotalSeconds:0.###} s.";
            throw new CallFailedException(new Problem(ErrorCode.NetworkException, broker.ToString(), detail, e), mayHaveArrived: false);
        }
    }
}
