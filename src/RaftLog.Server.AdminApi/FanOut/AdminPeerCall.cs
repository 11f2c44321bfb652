using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// An admin API call to a broker, with a timeout. Local and remote calls use the same handler, so there is only one
/// code path.
/// </summary>
internal sealed class AdminPeerCall(
    PeerCallKind kind,
    Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>> localHandler,
    NodeId self,
    IPeerCalls peers,
    TimeProvider time
)
{
    /// <summary>
    /// Registers the handler for calls from other brokers. It runs on the thread pool, not on the connection's read
    /// thread.
    /// </summary>
    internal void Register(PeerCallDispatcher calls) =>
        calls.Register(kind, (_, query, _) => new(Task.Run(() => localHandler(query), CancellationToken.None)));

    /// <exception cref="ApiException">No response arrived. The broker may still have processed the call.</exception>
    internal async Task<ReadOnlyMemory<byte>> SendAsync(
        NodeId broker,
        ReadOnlyMemory<byte> query,
        TimeSpan requestTimeout,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(requestTimeout, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var response =
                broker == self
                    ? Task.Run(() => localHandler(query), end.Token)
                    : peers.CallUntilAsync(broker, (byte)kind, query, end.Token);
            return await response.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ApiException.Of(
                ErrorCode.RequestTimedOut,
                $"Broker {broker} did not respond",
                $"the request timed out after {(int)requestTimeout.TotalSeconds} s."
            );
        }
        catch (PeerCallException e)
        {
            throw ApiException.Of(
                ErrorCode.BrokerNotAvailable,
                $"Broker {broker} did not respond",
                $"{e.Message.TrimEnd('.')}. The broker may be down, starting, or running a release without this API."
            );
        }
    }
}
