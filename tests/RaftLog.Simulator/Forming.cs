using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster.Bootstrap;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// How one incarnation of a node comes to know its cluster: the broker's own code, which looks at the seeds over the
/// simulated network, keeps what it finds on the simulated disk, and waits by the node's clock. Also answers those who
/// look at it.
/// </summary>
internal sealed class Forming
{
    private readonly PeerCallDispatcher _answers = new();
    private readonly Task<Formation> _run;

    internal Forming(
        DataDirectory directory,
        int seeds,
        IPeerCalls calls,
        TimeProvider time,
        ILogger logger,
        Func<string> newClusterId
    )
    {
        var options = new ClusterOptions
        {
            Seeds = [.. Enumerable.Range(1, seeds).Select(id => new SeedOptions { Id = id, Address = $"node{id}" })],
        };
        var formation = new ClusterFormation(directory, options, calls, time, logger, newClusterId);
        formation.Register(_answers);
        _run = formation.RunAsync(CancellationToken.None);
    }

    internal bool HasEnded => _run.IsCompleted;

    /// <summary>Null until it is known.</summary>
    internal Formation? Formation => _run.IsCompletedSuccessfully ? _run.Result : null;

    /// <summary>Throws what ended it, when that was not a cluster.</summary>
    internal void RequireCluster() => _run.GetAwaiter().GetResult();

    /// <summary>Answers from memory, so at once.</summary>
    internal ReadOnlyMemory<byte> Answer(PeerIdentity from, byte kind, ReadOnlyMemory<byte> request) =>
        _answers.HandleAsync(from, kind, request, CancellationToken.None).AsTask().GetAwaiter().GetResult();
}
