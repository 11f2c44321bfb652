using RaftLog.PeerProtocol;
using RaftLog.Primitives;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>Fakes the responses to peer calls, or leaves the caller waiting.</summary>
internal sealed class FakePeerCalls(Func<NodeId, byte, ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>> response)
    : IPeerCalls
{
    internal int Count { get; private set; }

    public TimeProvider Time => TimeProvider.System;

    public Task<ReadOnlyMemory<byte>> CallUntilAsync(
        NodeId to,
        byte kind,
        ReadOnlyMemory<byte> request,
        CancellationToken deadline
    )
    {
        Count++;
        return response(to, kind, request).WaitAsync(deadline);
    }
}
