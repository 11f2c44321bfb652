using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Bootstrap;

/// <summary>
/// Bootstraps or discovers the cluster by polling the seeds and applying <see cref="BootstrapRules"/>. Also responds to
/// other brokers' polls for the broker's lifetime.
/// </summary>
internal sealed class ClusterFormation
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PollIntervalMax = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    private readonly DataDirectory _directory;
    private readonly ClusterOptions _options;
    private readonly IPeerCalls _calls;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Func<string> _newClusterId;
    private SeedDescription _self;

    internal ClusterFormation(
        DataDirectory directory,
        ClusterOptions options,
        IPeerCalls calls,
        TimeProvider time,
        ILogger logger,
        Func<string> newClusterId
    )
    {
        (_directory, _options, _calls, _time, _logger, _newClusterId) = (
            directory,
            options,
            calls,
            time,
            logger,
            newClusterId
        );
        _self = new SeedDescription(directory.NodeId, directory.NodeUuid, ReadPersisted(directory));
    }

    /// <summary>The persisted formation if it is complete; otherwise null.</summary>
    internal Formation? Completed => _self.Formation is { IsComplete: true } formation ? formation : null;

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(PeerCallKind.DescribeSeed, (_, _, _) =>
            ValueTask.FromResult(Volatile.Read(ref _self).Encode())
        );

    /// <summary>Forms the single-node cluster of a standalone broker. Blocks on a disk write the first time.</summary>
    internal Formation FormStandalone()
    {
        if (Completed is { } persisted)
            return persisted;
        var id = _directory.ClusterId ?? _options.Id ?? _newClusterId();
        var formation = new Formation(
            id,
            [new FormationVoter(_directory.NodeId, _directory.NodeUuid)],
            IsComplete: true
        );
        Persist(formation);
        return formation;
    }

    /// <summary>
    /// Completes once the cluster's formation is known and persisted locally. Waits indefinitely for the seeds, and
    /// blocks on up to two disk writes. Continuations run inline on the thread that completes each wait, so the
    /// simulator can run this single-threaded.
    /// </summary>
    /// <exception cref="BrokerStartException">The seeds conflict with each other or with this broker.</exception>
    internal async Task<Formation> RunAsync(CancellationToken cancellationToken)
    {
        var seeds = _options.Seeds.Select(s => new NodeId(s.Id)).ToImmutableArray();
        var rules = new BootstrapRules(_self.Node, _self.NodeUuid, seeds, _options.Id, _newClusterId);
        var interval = PollInterval;
        while (true)
        {
            // A broker with a complete formation does not poll the other seeds, so its restart does not wait for them.
            var others = _self.Formation is { IsComplete: true }
                ? new SeedPollResult([], [])
                : await PollSeedsAsync(seeds, cancellationToken);
            switch (rules.Decide(_self.Formation, others.Responses))
            {
                case BootstrapStep.Done done:
                    return done.Formation;
                case BootstrapStep.Persist persist:
                    Persist(persist.Formation);
                    BootstrapLog.FormationKept(
                        _logger,
                        persist.Formation.ClusterId,
                        string.Join(", ", persist.Formation.Voters.Select(v => v.Node)),
                        persist.Formation.IsComplete
                    );
                    interval = PollInterval;
                    break;
                case BootstrapStep.Wait wait:
                    LogWaiting(wait.Missing, others.Failures);
                    await Task.Delay(interval, _time, cancellationToken);
                    interval = interval * 2 < PollIntervalMax ? interval * 2 : PollIntervalMax;
                    break;
                case BootstrapStep.Reject reject:
                    throw new BrokerStartException(reject.Reason);
            }
        }
    }

    /// <summary>
    /// Returns the persisted formation. An older directory with a cluster id but no formation belongs to a standalone
    /// broker.
    /// </summary>
    private static Formation? ReadPersisted(DataDirectory directory) =>
        directory.Formation
        ?? (
            directory.ClusterId is { } id
                ? new Formation(id, [new FormationVoter(directory.NodeId, directory.NodeUuid)], IsComplete: true)
                : null
        );

    private void Persist(Formation formation)
    {
        _directory.SaveFormation(formation);
        Volatile.Write(ref _self, _self with { Formation = formation });
    }

    private async Task<SeedPollResult> PollSeedsAsync(ImmutableArray<NodeId> seeds, CancellationToken cancellationToken)
    {
        var polls = seeds
            .Where(seed => seed != _self.Node)
            .Select(seed => PollSeedAsync(seed, cancellationToken))
            .ToList();
        var result = new SeedPollResult([], []);
        foreach (var (seed, response, failure) in await Task.WhenAll(polls))
        {
            if (response is not null)
                result.Responses.Add(seed, response);
            else
                result.Failures.Add($"{seed} ({_options.Seeds.Find(s => s.Id == seed.Value)!.Address}: {failure})");
        }

        return result;
    }

    private async Task<(NodeId Seed, SeedDescription? Answer, string Failure)> PollSeedAsync(
        NodeId seed,
        CancellationToken cancellationToken
    )
    {
        using var limit = new CancellationTokenSource(ResponseTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            var response = SeedDescription.Decode(
                await _calls.CallAsync(seed, (byte)PeerCallKind.DescribeSeed, default, either.Token)
            );
            return response.Node == seed
                ? (seed, response, "")
                : (seed, null, $"that address belongs to node {response.Node}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (seed, null, $"timed out after {ResponseTimeout.TotalSeconds} s");
        }
        catch (Exception e) when (e is PeerCallException or MalformedMessageException)
        {
            return (seed, null, e.Message);
        }
    }

    /// <summary>
    /// Logs the reason for waiting. <see cref="Observability.RateLimitedLogger"/> suppresses repeats.
    /// </summary>
    private void LogWaiting(string missing, List<string> failures) =>
        BootstrapLog.WaitingForSeeds(_logger, missing, failures.Count == 0 ? "" : $" [{string.Join(", ", failures)}]");

    private sealed record SeedPollResult(Dictionary<NodeId, SeedDescription> Responses, List<string> Failures);
}
