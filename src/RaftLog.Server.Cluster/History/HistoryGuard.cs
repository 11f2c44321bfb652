using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.History;

/// <summary>
/// Keeps this broker apart from brokers that have its cluster id but another history (ADR 0008). It checks at startup,
/// in each handshake, and before it follows a controller that may have been rolled back. Thread-safe.
/// </summary>
/// <param name="directory">This broker's data directory.</param>
/// <param name="lineage">The lineage that this broker knows to be committed.</param>
/// <param name="journal">Holds the term of the metadata replica.</param>
/// <param name="calls">The inter-broker RPC client.</param>
internal sealed class HistoryGuard(
    DataDirectory directory,
    LineageFile lineage,
    StateJournal journal,
    IPeerCalls calls,
    TimeProvider time,
    ILogger logger
) : IHistoryCheck
{
    /// <summary>The timeout for a peer's response. An unreachable peer must not block startup.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The peers that were behind in a handshake, each with its latest check as a controller.</summary>
    private readonly ConcurrentDictionary<NodeId, Task> _unverified = [];
    private readonly TaskCompletionSource<BrokerStartException> _abandoned = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private volatile Membership? _cluster;
    private volatile OpenMetadata? _metadata;
    private volatile bool _hasJoined;

    public MetadataHistoryId Position => Own.Position;

    /// <summary>Completes when the cluster was rolled back without this broker, which must then stop.</summary>
    internal Task<BrokerStartException> Abandoned => _abandoned.Task;

    // _cluster is not null: nothing is compared before Bind.
    private ClusterHistory Own =>
        new(
            _cluster!.Origin,
            journal.TryGet(RaftGroupId.ClusterMetadata, out var replica) ? replica.Term : Term.Zero,
            lineage.Current
        );

    internal void Register(PeerCallDispatcher dispatcher) =>
        dispatcher.Register(PeerCallKind.DescribeHistory, (_, _, _) =>
            _cluster is { } cluster
                ? ValueTask.FromResult(new HistoryDescription(cluster.Id, _hasJoined, Own, LogLineage).Encode())
                : throw new PeerCallException("This broker has not joined a cluster yet.")
        );

    private Lineage LogLineage => _metadata?.State.Machine.Image.Lineage ?? Lineage.Empty;

    /// <summary>Sets the cluster, once its formation is complete.</summary>
    internal void Bind(Formation formation) =>
        _cluster = new Membership(formation.ClusterId, ClusterHistory.OriginOf(formation));

    /// <summary>
    /// Fails the start if the seeds that serve clients all have another history. Without this check, old disks that
    /// return together would elect a controller among themselves. Writes nothing.
    /// </summary>
    /// <exception cref="BrokerStartException">The data directory belongs to another history.</exception>
    internal async Task CheckSeedsAsync(IEnumerable<NodeId> seeds, CancellationToken cancellationToken)
    {
        var responses = await Task.WhenAll(
            seeds.Select(async seed => (Seed: seed, Description: await DescribeAsync(seed, cancellationToken)))
        );
        BrokerStartException? rejection = null;
        foreach (var (seed, description) in responses.OrderBy(static response => response.Seed.Value))
        {
            if (description is not { HasJoined: true } || description.ClusterId != _cluster!.Id)
                continue;
            if (Own.FindConflict(description.History) is not { } conflict)
                return;
            rejection ??= Rejection(seed, conflict);
        }

        if (rejection is not null)
            throw rejection;
    }

    /// <summary>Starts tracking the lineage of the metadata replica, which was just opened.</summary>
    internal void Watch(StateMachineReplica group, MetadataState state)
    {
        _metadata = new OpenMetadata(group, state);

        // A log that has lost entries is repaired from whichever leader the group elects.
        if (!LogLineage.Continues(lineage.Current))
            lineage.Clear();
        state.Advanced += (image, _) => lineage.Advance(image.Lineage);
        lineage.Advance(state.Committed.Lineage);
    }

    /// <summary>Records that this broker has registered and caught up. Completes when its lineage is durable.</summary>
    internal Task MarkJoinedAsync()
    {
        _hasJoined = true;
        if (_metadata is { } metadata)
            lineage.Advance(metadata.State.Committed.Lineage);
        return lineage.Saved;
    }

    public string? Check(NodeId peer, MetadataHistoryId position)
    {
        var relation = Own.Compare(position);
        if (relation == HistoryRelation.Behind)
            _unverified.TryAdd(peer, Task.CompletedTask);

        // A rolled-back controller may be rejected here before it is ever checked. The peers that were accepted while
        // they were behind then have its entries. This peer is not authenticated yet, so only their responses count.
        if (relation == HistoryRelation.Diverged)
        {
            foreach (var (behind, check) in _unverified)
                StartCheck(behind, check);
        }

        return relation is HistoryRelation.Compatible or HistoryRelation.Behind ? null : Mismatch(peer, relation);
    }

    /// <summary>
    /// True if the metadata replica may process this leader's messages. Otherwise starts a check of the leader's log,
    /// and the leader resends its message meanwhile. Called on the pump.
    /// </summary>
    internal bool TrustsLeader(NodeId leader)
    {
        if (!_unverified.TryGetValue(leader, out var check))
            return true;
        StartCheck(leader, check);
        return false;
    }

    /// <summary>
    /// Returns true if this broker may follow the controller. A controller's log has every committed entry, unless all
    /// voters were rolled back. A deposed controller also fails the check, which is harmless.
    /// </summary>
    internal async Task<bool> VerifyAsync(NodeId controller, CancellationToken cancellationToken)
    {
        if (!_unverified.ContainsKey(controller))
            return true;
        var own = Own;
        if (await DescribeAsync(controller, cancellationToken) is not { } peer)
            return false;
        if (peer.LogLineage.Continues(own.Lineage) || own.IsSeparatedByRecovery(peer.History.MetadataTerm))
        {
            _unverified.TryRemove(controller, out _);
            return true;
        }

        if (own.FindConflict(peer.History) is not { } conflict)
            return false;
        HistoryLog.ControllerIgnored(logger, controller.Value, Mismatch(controller, conflict));

        // A voter keeps running: it may belong to the cluster, and the controller to a single restored directory.
        if (_metadata?.Group.Status.Configuration.IsVoter(new(directory.NodeId, directory.NodeUuid)) == false)
            _abandoned.TrySetResult(Rejection(controller, conflict));
        return false;
    }

    private void StartCheck(NodeId peer, Task previous)
    {
        if (previous.IsCompleted)
            _unverified.TryUpdate(peer, Task.Run(() => VerifyAsync(peer, CancellationToken.None)), previous);
    }

    private static string Cause(HistoryRelation conflict) =>
        conflict == HistoryRelation.OtherOrigin
            ? "their clusters were bootstrapped separately, as when a lost cluster is restored"
            : "the cluster was rolled back to an offline backup, and one of the two data directories was not";

    private string Mismatch(NodeId peer, HistoryRelation conflict) =>
        $"cluster history mismatch between brokers {directory.NodeId} and {peer}: {Cause(conflict)}. Stop the broker with the obsolete data directory, move that directory away, and start the broker empty";

    private BrokerStartException Rejection(NodeId peer, HistoryRelation conflict) =>
        new(
            $"Cluster history mismatch: this broker and running broker {peer} both have cluster id {_cluster!.Id}, but {Cause(conflict)}."
                + " To join the running cluster, move this broker's data directory away and start the broker empty."
                + " To use this directory instead, first stop all brokers of the running cluster."
        );

    private async Task<HistoryDescription?> DescribeAsync(NodeId peer, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(ResponseTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return HistoryDescription.Decode(
                await calls.CallAsync(peer, (byte)PeerCallKind.DescribeHistory, default, either.Token)
            );
        }
        catch (Exception e)
            when (e
                    is PeerCallException
                        or MalformedMessageException
                        or MetadataFormatException
                        or OperationCanceledException
            )
        {
            // The peer is down, or has not joined a cluster.
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    private sealed record Membership(string Id, Guid Origin);

    private sealed record OpenMetadata(StateMachineReplica Group, MetadataState State);
}
