using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Replicas;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Server.Cluster.Balancing;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Partitions;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>
/// A broker's cluster membership: its metadata replica, its registration and its assigned partitions. Also hosts the
/// controller logic, which is idle unless this broker is the controller.
/// </summary>
internal sealed class ClusterMember : IAsyncDisposable
{
    /// <summary>The timeout for a standalone broker to elect itself. This normally takes milliseconds.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The seeds of a new cluster normally register within milliseconds of each other.</summary>
    private static readonly TimeSpan SeedRegistrationTimeout = TimeSpan.FromSeconds(5);

    private readonly BrokerNode _node;
    private readonly PartitionApplier _applier;
    private readonly StateMachineReplica _group;
    private readonly MetadataState _state;
    private readonly OfflineUpgrade _upgrade;
    private readonly BrokerRegistration _registration;
    private readonly ControllerPeriodicTasks? _periodicTasks;
    private readonly LeaderReports _reports;
    private readonly BrokerClocks _clocks;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ILogger _logger;
    private readonly RestoringReplicas _restoring;
    private Task _backupWork = Task.CompletedTask;

    /// <summary>Opens this broker's replica of the metadata. Blocks the calling thread.</summary>
    internal ClusterMember(BrokerNode node, Formation formation, SessionOptions sessions)
    {
        (_node, _logger) = (node, node.Logger);
        var self = node.Identity with { ClusterId = formation.ClusterId };
        var replica = new ReplicaIdentity(self.Node, self.NodeUuid);
        var configs = ConfigsOf(node);
        _state = new MetadataState(
            new MetadataMachine(configs) { FormatLevelMax = node.FormatLevelMax, Limits = node.PlacementLimits }
        );
        _restoring = new(node.Host, node.Remote, replica, () => _state.Committed, node.Time, _logger, _stopping.Token);
        _applier = new PartitionApplier(node.Host, configs, replica, node.OpenersMax, node.Time, _logger)
        {
            KeyMapBytesMax = node.Limits.Memory.KeyMapBytes,
            FormatLevelMin = node.FormatLevelMin,
            Restoring = _restoring,
        };
        _state.Advanced += _applier.Post;
        _group = OpenGroup(formation);
        var decider = new MetadataDecider(_state, _group, node.Payloads, node.Random, _logger)
        {
            KeepsLineage = !node.IsStandalone,
        };
        var consents = new UpgradeConsents(node.FormatLevelMin, _state, decider, sessions.Timeout, node.Time, _logger);
        var calls = CreateControllerCalls(self, consents);
        _upgrade = new(node.FormatLevelMin, node.Options.Cluster, _state, node.Network, consents, calls, _logger);
        _clocks = new BrokerClocks(node.Time, sessions.Timeout, _logger);
        _periodicTasks = CreateController(formation, decider, consents, sessions);
        _registration = new BrokerRegistration(
            self,
            calls,
            _upgrade,
            () => _applier.AppliedIndex,
            node.Peers,
            sessions,
            node.Time,
            _logger
        )
        {
            HoldsFormatLevel = node.Options.Cluster.HoldFormatLevel,
        };
        _reports = new LeaderReports(node.IsStandalone ? null : node.Host, _state, calls, node.Time, _logger);
        var recent = new RecentBrokers(node.Time);
        _applier.Applying += recent.Apply;
        SubscribeToImages();
        Metadata = new ClusterMetadata(_state, _group, _applier, decider, calls, _registration, configs, self, _logger)
        {
            Host = node.Host,
            RecentBrokers = recent,
            Time = node.Time,
            Random = node.Random,
        };
        Balancer = new Balancer(
            Metadata,
            node.PeerCalls,
            () => BrokerLoad.Of(node.Host, node.Limits.Memory.Replicas),
            node.Options.Cluster.PreferredLeaderDelay,
            node.Time,
            _logger
        );
        Balancer.Register(node.Calls);
        if (node.Remote is { } remote)
        {
            Backup = new ClusterBackup(remote, node.Host, Metadata, Metadata, _restoring, node.Time);
            _applier.Applying += Backup.ApplyMetadata;
        }
    }

    internal ClusterMetadata Metadata { get; }

    internal Balancer Balancer { get; }

    /// <summary>Null on a broker without an object store.</summary>
    internal ClusterBackup? Backup { get; }

    /// <summary>The metadata state, for in-process tests.</summary>
    internal MetadataState State => _state;

    /// <summary>
    /// Raised before each image is applied, on one thread at a time. Subscribe before <see cref="JoinAsync"/> to
    /// receive the first image.
    /// </summary>
    internal event Action<MetadataImage> Applying
    {
        add => _applier.Applying += value;
        remove => _applier.Applying -= value;
    }

    /// <summary>True when this broker is registered and unfenced. Always true for a standalone broker.</summary>
    internal bool IsUnfenced => _node.IsStandalone || _registration.Status == BrokerHeartbeatStatus.Active;

    /// <inheritdoc cref="BrokerRegistration.Rejected"/>
    internal Task<BrokerStartException> Rejected => _registration.Rejected;

    /// <summary>True once the first committed metadata image has been applied.</summary>
    internal bool IsCaughtUp => _applier.AppliedIndex > LogIndex.Zero;

    /// <summary>Assigned partitions that this broker cannot open.</summary>
    internal IEnumerable<UnopenedPartition> Unopened => _applier.Unopened.All;

    /// <summary>The maximum clock skew between brokers; zero except on the controller.</summary>
    internal TimeSpan ClockSkew => _clocks.Skew;

    /// <summary>
    /// Registers this broker and opens its partitions. Completes when the broker is caught up and unfenced.
    /// </summary>
    /// <exception cref="BrokerStartException">
    /// The local metadata is unusable, or the cluster rejects this broker.
    /// </exception>
    internal async Task JoinAsync(
        ImmutableArray<BrokerEndpoint> endpoints,
        PeerEndpoint? peer,
        CancellationToken cancellationToken
    )
    {
        var clock = _node.Time.GetTimestamp();
        await CheckMetadataAsync(cancellationToken);
        _upgrade.CheckStart(isLogTrusted: !_group.Status.IsSuspect);
        await Task.Run(
            () =>
            {
                _node.StartWriting();
                _node.WriteMetaProperties(Metadata.ClusterId, endpoints[0]);
            },
            cancellationToken
        );

        // Wait for the controller if the local metadata may be old. A metadata log that is being refilled replays old
        // images. Partitions opened from those images would get outdated election floors (ADR 0028), which would let a
        // stale replica become leader.
        _applier.Start(
            awaitsController: !_node.IsStandalone
                && (_node.Host.Rollback.MayHaveLostReplicas || _group.Status.IsSuspect),
            _node.IsStandalone
        );
        _periodicTasks?.Start(_stopping.Token);
        _node.Recovery.Compared += CheckControllerLink;
        await _registration.RegisterAsync(Self(endpoints, peer), cancellationToken);
        await CatchUpAsync(cancellationToken);
        await _node.History.MarkJoinedAsync().WaitAsync(cancellationToken);
        await Task.Run(_node.OnPartitionsOpened, cancellationToken);
        if (!_node.IsStandalone)
            _registration.StartHeartbeats(_stopping.Token);
        _reports.Start(_stopping.Token);
        Balancer.Start(_state, _stopping.Token);
        _backupWork = Backup?.RunAsync(_stopping.Token) ?? _backupWork;
        await WaitUntilUnfencedAsync(cancellationToken);
        await WaitForSeedsAsync(cancellationToken);
        NodeLog.Recovered(
            _logger,
            _node.Host.Partitions.Count(),
            (long)_node.Time.GetElapsedTime(clock).TotalMilliseconds
        );
    }

    /// <summary>
    /// Performs a controlled shutdown: transfers all leadership to in-sync replicas and notifies the controller. Best
    /// effort, limited to <paramref name="timeout"/>. Clients are still served meanwhile.
    /// </summary>
    internal async Task LeaveAsync(TimeSpan timeout)
    {
        if (_node.IsStandalone)
            return;
        using var limit = new CancellationTokenSource(timeout, _node.Time);
        try
        {
            var left = await _node.Host.DrainAsync(timeout * 0.8);
            if (left > 0)
                NodeLog.StillLed(_logger, left);
            await _registration.LeaveAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            NodeLog.LeftUnsaid(_logger, $"no controller responded within {(long)timeout.TotalMilliseconds} ms");
        }
        catch (MetadataUnavailableException e)
        {
            NodeLog.LeftUnsaid(_logger, e.Message);
        }
    }

    /// <summary>Stops the background tasks. The Raft groups stay open.</summary>
    public async ValueTask DisposeAsync()
    {
        _node.Recovery.Compared -= CheckControllerLink;
        await _stopping.CancelAsync();
        await Task.WhenAll(
            _registration.StoppedAsync(),
            _periodicTasks?.StoppedAsync() ?? Task.CompletedTask,
            _reports.StoppedAsync(),
            Balancer.StoppedAsync(),
            _applier.StopAsync()
        );
        _node.Remote?.Dispose();
        await Task.WhenAll(_backupWork, _restoring.StoppedAsync());
        _reports.Dispose();
        _stopping.Dispose();
    }

    /// <summary>
    /// A standalone broker waits until it leads the metadata group. A clustered broker needs only a healthy replica,
    /// because its peers may not be running yet.
    /// </summary>
    private async Task CheckMetadataAsync(CancellationToken cancellationToken)
    {
        var members = _group.Status.Configuration;
        if (_node.IsStandalone && members.AllMembers().Any(member => member.Node != _node.Identity.Node))
        {
            var others = members.Learners.Count == 0 ? "" : $", and that also has brokers {IdsOf(members.Learners)}";
            throw new BrokerStartException(
                $"{BrokerStorage.PathOf(_node.Options.Node)} belongs to a cluster whose metadata voters are brokers {IdsOf(members.Voters)}{others}, but cluster.seeds lists no other broker: start this broker with its cluster's configuration (--config FILE), or add the other brokers to cluster.seeds."
            );
        }

        try
        {
            // A corrupt metadata log is closed until the other brokers have repaired or refilled it.
            while (_group.Status.AwaitsLeader)
                await Task.Delay(TimeSpan.FromMilliseconds(20), _node.Time, cancellationToken);
            if (_node.IsStandalone)
                await _group.Serving.WaitAsync(ElectionTimeout, _node.Time, cancellationToken);
            else if (_group.Status.Health >= ReplicaHealth.Failed)
                throw new InvalidOperationException($"the replica is {_group.Status.Health}.");
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            var isNewer = _group.Corruption is { Kind: CorruptionKind.UnsupportedFormat };
            var remedy =
                isNewer ? " A newer RaftLog release wrote the metadata: start that release."
                : _node.IsStandalone ? ""
                : " The other brokers still have the metadata: move the data directory away, and this broker rejoins empty and replicates from them.";
            throw new BrokerStartException(
                $"The cluster's metadata in {BrokerStorage.PathOf(_node.Options.Node)}/{MetadataState.LogDirectory} cannot be used: {e.Message} See the log above.{remedy}",
                e
            );
        }

        static string IdsOf(IEnumerable<Member> some) =>
            string.Join(", ", some.Select(static member => member.Node.Value).Order());
    }

    /// <summary>Waits until this broker has applied its own registration record.</summary>
    private async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        var index = _registration.RegisteredAt;
        await _state.ReachedAsync(index).WaitAsync(cancellationToken);

        // Read the index first: the image may be newer than the index, but must never be older.
        var committed = _state.CommittedIndex;
        _applier.Post(_state.Committed, committed);
        _applier.SetRegistrationIndex(index);
        await (_node.IsStandalone ? _applier.SettledAsync() : _applier.AppliedAsync()).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// The controller fences a broker that it cannot reach, and no other broker advertises a fenced leader. The
    /// followers that still reach this broker start no election, so this broker has to transfer its leaderships.
    /// </summary>
    private void CheckControllerLink(bool onlyPeersHaveController)
    {
        var isCutOff = onlyPeersHaveController && _registration.IsControllerUnreachable;
        if (_node.Host.SetCutOffFromController(isCutOff) && isCutOff)
            ControllerLog.CutOffFromController(_logger);
    }

    private async Task WaitUntilUnfencedAsync(CancellationToken cancellationToken)
    {
        while (!IsUnfenced)
        {
            if (Rejected.IsCompleted)
                throw await Rejected;
            await Task.Delay(TimeSpan.FromMilliseconds(20), _node.Time, cancellationToken);
        }
    }

    /// <summary>Keeps clients from creating a new cluster's first topic before it can get all its replicas.</summary>
    private async Task WaitForSeedsAsync(CancellationToken cancellationToken)
    {
        var since = _node.Time.GetTimestamp();
        while (
            _state.Committed is { ReplicatesByDefault: true, TopicsByName.Count: 0 } image
            && !image.MetadataVoters.All(image.Brokers.ContainsKey)
            && _node.Time.GetElapsedTime(since) < SeedRegistrationTimeout
        )
            await Task.Delay(TimeSpan.FromMilliseconds(20), _node.Time, cancellationToken);
    }

    private BrokerImage Self(ImmutableArray<BrokerEndpoint> endpoints, PeerEndpoint? peer) =>
        new()
        {
            Id = _node.Identity.Node,
            NodeUuid = _node.Identity.NodeUuid,
            Endpoints = endpoints,
            Peer = peer,
            Rack = _node.Options.Node.Rack,
            FormatLevelMin = _node.FormatLevelMin,
            FormatLevelMax = _node.FormatLevelMax,
        };

    private static ConfigLookup ConfigsOf(BrokerNode node) =>
        new(node.Identity.Node, StaticConfigs.Create(EffectiveBrokerConfigs.Of(node.Options), out _))
        {
            BrokerDefaults = EffectiveBrokerConfigs.DefaultsOf(node.Options),
            HasObjectStore = node.Remote is not null,
        };

    private StateMachineReplica OpenGroup(Formation formation)
    {
        Member[] voters = [.. formation.Voters.Select(static v => new Member(v.Node, v.NodeUuid))];
        var group = _node.Host.OpenStateMachine(
            RaftGroupId.ClusterMetadata,
            MetadataState.LogDirectory,
            voters,
            _state,
            new StateMachineReplicaSettings { TrustsLeader = _node.History.TrustsLeader }
        );
        _node.Peers?.AddDiscovered(_state.LoggedBrokers);
        _node.Recovery.Watch(group, _state);
        _node.History.Watch(group, _state);
        return group;
    }

    private ControllerCalls CreateControllerCalls(PeerIdentity self, UpgradeConsents consents)
    {
        var calls = new ControllerCalls(self, _group, _node.Calls, _node.PeerCalls, _node.Peers, _node.Time, _logger)
        {
            MayRegisterWith = async (controller, token) =>
            {
                await _node.Recovery.CompareAsync(controller, token);
                return await _node.History.VerifyAsync(controller, token);
            },
        };
        calls.Register(_state, consents);
        consents.Register(_node.Calls);
        return calls;
    }

    /// <summary>Serves the controller's RPCs. Returns its periodic tasks, which a standalone broker lacks.</summary>
    private ControllerPeriodicTasks? CreateController(
        Formation formation,
        MetadataDecider decider,
        UpgradeConsents consents,
        SessionOptions sessions
    )
    {
        var brokerSessions = _node.IsStandalone ? null : new BrokerSessions(_node.Time, sessions.Timeout);
        new ControllerRpcHandler(
            _state,
            _group,
            decider,
            consents,
            brokerSessions,
            _clocks,
            [.. formation.Voters.Select(static v => v.Node.Value)],
            formation.ClusterId,
            _node.Random,
            _logger
        )
        {
            HoldsFormatLevel = _node.Options.Cluster.HoldFormatLevel,
            WasRolledBack = () => _node.WasRolledBack,
            Calendar = _node.Calendar,
        }.Register(_node.Calls);
        if (brokerSessions is null)
            return null;
        var restartLease = new RestartLeaseKeeper(
            _state,
            _group,
            decider,
            sessions.RestartLeaseDuration,
            _node.Time,
            _logger
        );
        restartLease.Register(_node.Calls);
        return new ControllerPeriodicTasks(
            _node.Identity.Node,
            [.. _node.Options.Cluster.Seeds.Select(static s => s.Id)],
            _state,
            _group,
            decider,
            consents,
            brokerSessions,
            restartLease,
            _node.Time,
            _logger
        );
    }

    private void SubscribeToImages()
    {
        _applier.Deleted += _reports.Deleted;
        _applier.Applying += image => _node.Wal.IsEnabled = image.FormatLevel >= _node.FormatLevelMin;
        _applier.Applying += image => _node.Host.SetBrokerInMaintenance(image.BrokerInMaintenance());
        if (_node.Peers is { } peers)
            _applier.Applying += peers.ApplyMetadata;
    }
}
