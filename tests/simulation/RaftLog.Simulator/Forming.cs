using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Server.Cluster.Bootstrap;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// Runs the broker's real cluster formation code for one node incarnation, on the simulated network, disk and clock.
/// Also responds to formation requests from other nodes.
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

    /// <summary>Null until formation has succeeded.</summary>
    internal Formation? Formation => _run.IsCompletedSuccessfully ? _run.Result : null;

    /// <summary>Rethrows the exception if formation failed.</summary>
    internal void RequireCluster() => _run.GetAwaiter().GetResult();

    /// <summary>Handles a request synchronously, because the response comes from memory.</summary>
    internal ReadOnlyMemory<byte> Answer(PeerIdentity from, byte kind, ReadOnlyMemory<byte> request) =>
        _answers.HandleAsync(from, kind, request, CancellationToken.None).AsTask().GetAwaiter().GetResult();
}
