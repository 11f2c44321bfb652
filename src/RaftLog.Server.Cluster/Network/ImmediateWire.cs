using System.Collections.Concurrent;
using System.Threading.Channels;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Network;

/// <summary>Delivers on the thread pool, without a delay.</summary>
internal sealed class ImmediateWire : IPeerWire
{
    private readonly ConcurrentDictionary<(NodeId From, NodeId To), Channel<Action>> _queues = [];

    public void Send(NodeId from, NodeId to, Action arrive) =>
        _queues.GetOrAdd((from, to), static _ => StartQueue()).Writer.TryWrite(arrive);

    public async Task TravelAsync(NodeId from, NodeId to) => await Task.Yield();

    /// <summary>The loop needs no end: while it waits, only the queue refers to it.</summary>
    private static Channel<Action> StartQueue()
    {
        var queue = Channel.CreateUnbounded<Action>(new UnboundedChannelOptions { SingleReader = true });
        _ = Task.Run(async () =>
        {
            await foreach (var arrive in queue.Reader.ReadAllAsync())
                arrive();
        });
        return queue;
    }
}
