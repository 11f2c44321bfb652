using RaftLog.PeerProtocol;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Network;

/// <summary>The RPC client of a standalone broker. Every call fails.</summary>
internal sealed class NoPeerCalls(TimeProvider time) : IPeerCalls
{
    public TimeProvider Time => time;

    public Task<ReadOnlyMemory<byte>> CallUntilAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    ) => Task.FromException<ReadOnlyMemory<byte>>(new PeerCallException("this broker is standalone"));
}
