using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>The default timeout of RPCs, which is the same on the real and the simulated network.</summary>
public static class PeerCalls
{
    /// <summary>The timeout of <see cref="CallAsync"/>.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Like <see cref="IPeerCalls.CallUntilAsync"/>, but limited to <see cref="Timeout"/>.</summary>
    /// <exception cref="PeerCallException">The call has failed or timed out. It may have been executed.</exception>
    public static async Task<ReadOnlyMemory<byte>> CallAsync(
        this IPeerCalls peers,
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(Timeout, peers.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await peers.CallUntilAsync(to, kind, request, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PeerCallException($"Node {to} did not respond within the timeout of {Timeout.TotalSeconds} s.");
        }
    }
}
