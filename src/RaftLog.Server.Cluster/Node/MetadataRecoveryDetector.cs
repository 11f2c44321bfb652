using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// Detects that the metadata was recovered from another broker, by comparing metadata terms with the peers (ADR 0030).
/// A superseded replica is closed at once, and quarantined at the next start. Thread-safe.
/// </summary>
internal sealed class MetadataRecoveryDetector : IAsyncDisposable
{
    /// <summary>A comparison informs both sides, so a new term spreads from each broker that has learned it.</summary>
    private const int PeersPerPoll = 4;

    /// <summary>The timeout for a peer's response. An unreachable peer must not block startup.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    private readonly BrokerNode _node;
    private readonly BrokerStorage _storage;
    private readonly TimeSpan _interval;
    private readonly IoLock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _superseded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RecoveryMarker _marker;
    private bool _isRecoveredControllerUp;
    private (StateMachineReplica Group, MetadataState State)? _open;
    private NodeId? _lastPolled;
    private Task _polling = Task.CompletedTask;

    /// <param name="storage">The broker's data directory.</param>
    /// <param name="interval">The pause between two comparisons.</param>
    internal MetadataRecoveryDetector(BrokerNode node, BrokerStorage storage, TimeSpan interval)
    {
        (_node, _storage, _interval) = (node, storage, interval);
        _marker = RecoveryMarker.Read(storage.Directory.Disk);
        node.Calls.Register(PeerCallKind.CompareMetadataHistory, RespondAsync);
    }

    /// <summary>
    /// Raised after each periodic comparison, with true if a peer is connected to a controller and this broker is not.
    /// </summary>
    internal event Action<bool>? Compared;

    /// <summary>
    /// Completes when the open metadata replica was closed because a recovery superseded it. The broker has to start
    /// again.
    /// </summary>
    internal Task Superseded => _superseded.Task;

    private Term OwnTerm =>
        _storage.Journal.TryGet(RaftGroupId.ClusterMetadata, out var replica) ? replica.Term : Term.Zero;

    /// <summary>
    /// The metadata term to report to peers. The term of an interrupted recovery is not reported, because no controller
    /// will ever lead in that term.
    /// </summary>
    private Term KnownTerm => !_marker.IsSurvivor && _marker.Term > OwnTerm ? _marker.Term : OwnTerm;

    private bool IsSuperseded => KnownTerm.IsInOtherHistoryThan(OwnTerm);

    /// <summary>
    /// Runs before the metadata replica is opened. A superseded log stays in place until the recovered group has a
    /// controller, and is then quarantined.
    /// </summary>
    /// <exception cref="BrokerStartException">The recovery command was interrupted on this directory.</exception>
    internal async Task PrepareAsync(CancellationToken cancellationToken)
    {
        while (!_node.IsStandalone && OwnTerm > Term.Zero)
        {
            await CompareWithAllAsync(_node.Peers?.Others, cancellationToken);
            Term term;
            bool hasController;
            using (_gate.EnterScope())
            {
                if (!IsSuperseded)
                    break;
                (term, hasController) = (KnownTerm, _isRecoveredControllerUp);
            }

            if (hasController)
            {
                // First, because the lineage counts as part of the recovered history once the term is raised.
                _storage.Lineage.Clear();
                await _storage.Lineage.Saved;
                await Task.Run(() => Quarantine(term), cancellationToken);
                break;
            }

            RecoveryLog.AwaitsRecoveredController(_node.Logger);
            await Task.Delay(_interval, _node.Time, cancellationToken);
        }

        using (_gate.EnterScope())
        {
            if (!_marker.IsInterrupted(OwnTerm))
                return;
            var location = BrokerStorage.PathOf(_node.Options.Node);
            throw new BrokerStartException(
                $"The metadata recovery in {location} was interrupted. "
                    + $"Finish it: raftlog broker metadata recover {location}. "
                    + "If you have since run that command on another broker's data directory, start that broker first."
            );
        }
    }

    /// <summary>
    /// Watches the metadata replica, which was just opened, until this object is disposed. Blocks the calling thread.
    /// </summary>
    internal void Watch(StateMachineReplica group, MetadataState state)
    {
        if (_node.IsStandalone)
            return;
        using (_gate.EnterScope())
        {
            _open = (group, state);
            CloseIfSuperseded();
        }

        _polling = Task.Run(() => PollAsync(_stopping.Token));
    }

    /// <summary>
    /// Compares terms with one peer. When this completes, a superseded replica on either side is closed, unless the
    /// peer did not respond.
    /// </summary>
    /// <returns>True if the peer is, or is connected to, a controller.</returns>
    internal async Task<bool> CompareAsync(NodeId peer, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(ResponseTimeout, _node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var response = await _node.PeerCalls.CallAsync(
                peer,
                (byte)PeerCallKind.CompareMetadataHistory,
                Describe().Encode(),
                either.Token
            );
            var peerHistory = MetadataHistory.Decode(response);
            await Task.Run(() => ApplyPeerHistory(peer, peerHistory), cancellationToken);
            return peerHistory.HasController;
        }
        catch (Exception e)
            when (e
                    is PeerCallException
                        or MalformedMessageException
                        or MetadataFormatException
                        or OperationCanceledException
            )
        {
            // The peer is down, or runs a release without this call.
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();
        await _polling;

        // Taking the lock waits for any write of the recovery marker that a peer's request has started.
        using (_gate.EnterScope())
            _open = null;
        _stopping.Dispose();
    }

    private Task<bool[]> CompareWithAllAsync(IEnumerable<NodeId>? peers, CancellationToken cancellationToken) =>
        Task.WhenAll((peers ?? []).Select(peer => CompareAsync(peer, cancellationToken)));

    /// <summary>
    /// Returns a few connected peers, in turns. Without a controller, returns all: any of them may be the only one that
    /// reaches the controller.
    /// </summary>
    private List<NodeId> NextPeers()
    {
        var connected = _node.Network?.Connected ?? [];
        if (connected.Count <= PeersPerPoll || !Describe().HasController)
            return [.. connected];
        var last = _lastPolled ?? _node.Identity.Node;
        List<NodeId> next = [.. connected.OrderBy(peer => (peer.Value <= last.Value, peer.Value)).Take(PeersPerPoll)];
        _lastPolled = next[^1];
        return next;
    }

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(_interval, _node.Time, cancellationToken);
                var hasController = await CompareWithAllAsync(NextPeers(), cancellationToken);
                Compared?.Invoke(Array.Exists(hasController, static has => has) && !Describe().HasController);
            }
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> RespondAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        // Unless both brokers have joined, no handshake has shown that their terms belong to one cluster.
        if (from.ClusterId is null || !_node.IsBound)
            throw new PeerCallException("Only members of one cluster compare metadata terms.");
        var peerHistory = MetadataHistory.Decode(request);
        return await Task.Run(
            () =>
            {
                ApplyPeerHistory(from.Node, peerHistory);
                return Describe().Encode();
            },
            cancellationToken
        );
    }

    private MetadataHistory Describe()
    {
        using (_gate.EnterScope())
        {
            if (IsSuperseded || _open is not var (group, state))
                return new MetadataHistory(KnownTerm, HasController: false, Sender: null);
            var (term, status) = (KnownTerm, group.Status);
            var self = term.IsInOtherHistoryThan(Term.Zero)
                ? state.Committed.Brokers.GetValueOrDefault(_node.Identity.Node.Value)
                : null;

            // A learner keeps reporting the last controller even after that controller has failed, so a known leader
            // alone does not prove that there is a controller.
            return new MetadataHistory(
                term,
                status.CanServe || _node.Network?.Connected.Contains(status.Leader) == true,
                self
            );
        }
    }

    /// <summary>
    /// Processes a peer's term, and closes the local replica if it is superseded. Blocks the calling thread.
    /// </summary>
    private void ApplyPeerHistory(NodeId peer, MetadataHistory peerHistory)
    {
        using (_gate.EnterScope())
        {
            if (_stopping.IsCancellationRequested || KnownTerm.IsInOtherHistoryThan(peerHistory.Term))
                return;
            if (peerHistory.Sender is { } sender)
                _node.Peers?.AddDiscovered([sender]);

            // A replica in term 0 has no metadata history that a recovery could supersede.
            if (OwnTerm > Term.Zero && peerHistory.Term.IsInOtherHistoryThan(KnownTerm))
            {
                RecoveryLog.Superseded(_node.Logger, peer.Value, peerHistory.Term, OwnTerm);
                (_marker, _isRecoveredControllerUp) = (new RecoveryMarker(peerHistory.Term, IsSurvivor: false), false);
                TryWriteMarker();
            }

            _isRecoveredControllerUp |= peerHistory.HasController;
            CloseIfSuperseded();
        }
    }

    private void TryWriteMarker()
    {
        try
        {
            _marker.Write(_storage.Directory.Disk);
        }
        catch (DiskException)
        {
            // The replica is closed anyway, and the next start queries the peers again.
        }
    }

    private void CloseIfSuperseded()
    {
        if (!IsSuperseded || _open is not var (group, _) || Superseded.IsCompleted)
            return;
        group.Close();
        _superseded.TrySetResult();
    }

    /// <summary>Moves the superseded metadata log to quarantine. Blocks the calling thread.</summary>
    private void Quarantine(Term term)
    {
        // Treat the quarantine as a rollback of the data directory, so no partition opens before the broker has caught
        // up. If the lost metadata entries had deleted a replica, that replica is recreated as a suspect replica.
        _storage.Generation.Increment(wasRolledBack: true);
        _node.Host.Rollback.MayHaveLostReplicas = true;
        _node.Host.UncleanRecovery.QuarantineStateMachine(
            RaftGroupId.ClusterMetadata,
            MetadataState.LogDirectory,
            term
        );
        RecoveryLog.Quarantined(_node.Logger);
    }
}
