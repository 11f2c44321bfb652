using RaftLog.PeerProtocol;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Network;

/// <summary>The RPC client of a standalone broker. Every call fails.</summary>
internal sealed class NoPeerCalls : IPeerCalls
{
    public Task<ReadOnlyMemory<byte>> CallUntilAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    ) => CallAsync(to, kind, request, deadline);

    public Task<ReadOnlyMemory<byte>> CallAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    ) => Task.FromException<ReadOnlyMemory<byte>>(new PeerCallException("this broker is standalone"));
}
