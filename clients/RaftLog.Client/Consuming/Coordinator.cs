using RaftLog.Client.Connections;

namespace RaftLog.Client.Consuming;

/// <summary>Asks the broker that coordinates a group or a transactional id, and looks for it when it may be another one. Thread-safe.</summary>
internal sealed class Coordinator(RaftLogClient client, string key, sbyte keyType = 0)
{
    /// <summary>Before the first group of a cluster there is a topic to create.</summary>
    private static readonly TimeSpan FindTimeoutMax = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _findTimeout = client.Options.RequestTimeout < FindTimeoutMax ? client.Options.RequestTimeout : FindTimeoutMax;
    private volatile Found? _found;

    internal static Coordinator OfTransactions(RaftLogClient client, string transactionalId) => new(client, transactionalId, keyType: 1);

    /// <summary>Where it is; looks once if that is not known.</summary>
    /// <exception cref="CallFailedException">No broker knows it.</exception>
    internal async ValueTask<BrokerAddress> FindAsync(CancellationToken ct, Patience? patience = null)
    {
        if (_found is { } known) return known.Address;
        var request = new FindCoordinatorRequest { Key = key, KeyType = keyType };
        using var answer = await client.Calls
            .AskAnyAsync<FindCoordinatorRequest, FindCoordinatorResponse>(client.Metadata.View, request, _findTimeout, ct, patience).ConfigureAwait(false);
        var body = answer.Body;
        if (body.ErrorCode != ErrorCode.None) throw new CallFailedException(new Problem(body.ErrorCode, null, body.ErrorMessage), mayHaveArrived: false);
        var address = new BrokerAddress(body.Host, body.Port);
        _found = new Found(address);
        return address;
    }

    /// <summary>The connection to it.</summary>
    /// <inheritdoc cref="BrokerCalls.ConnectAsync"/>
    /// <exception cref="CallFailedException">It cannot be found, or not be reached.</exception>
    internal async Task<BrokerConnection> ConnectAsync(BrokerCalls calls, TimeSpan timeout, Patience patience, CancellationToken ct)
    {
        var address = await FindAsync(ct, patience).ConfigureAwait(false);
        try
        {
            return await calls.ConnectAsync(address, timeout, ct, patience).ConfigureAwait(false);
        }
        catch (CallFailedException)
        {
            Forget();
            throw;
        }
    }

    /// <summary>Asks it once.</summary>
    /// <param name="calls">Whose connections to use.</param>
    /// <param name="request">What.</param>
    /// <param name="timeout">How long it may take.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <param name="patience">How long the call that this belongs to is tried; null when it has no end.</param>
    /// <exception cref="CallFailedException">It cannot be found, or did not answer.</exception>
    internal async Task<Answer<TResponse>> AskAsync<TRequest, TResponse>(
        BrokerCalls calls, TRequest request, TimeSpan timeout, CancellationToken ct, Patience? patience = null)
        where TRequest : class, IKafkaMessage<TRequest>
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var address = await FindAsync(ct, patience).ConfigureAwait(false);
        try
        {
            return await calls.AskAsync<TRequest, TResponse>(address, request, timeout, ct, patience).ConfigureAwait(false);
        }
        catch (CallFailedException)
        {
            Forget();
            throw;
        }
    }

    /// <summary>Looks for it anew when a broker says that it is another one.</summary>
    internal void Judge(ErrorCode code)
    {
        if (code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable) Forget();
    }

    /// <summary>Looks for it anew the next time.</summary>
    internal void Forget() => _found = null;

    private sealed record Found(BrokerAddress Address);
}
