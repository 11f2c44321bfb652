using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Replication.Tiering;
using RaftLog.Server.Cluster.Backup;
using RaftLog.Server.Cluster.Bootstrap;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.History;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Cluster.Partitions;
using RaftLog.Server.Configuration;
using RaftLog.Server.Configuration.DropIn;
using RaftLog.Server.Observability;
using RaftLog.Server.Security.Authentication;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Cluster.Node;

/// <summary>A broker without its listeners: storage, Raft groups, the peer network and cluster bootstrap.</summary>
internal sealed class BrokerNode
{
    private readonly BrokerStorage _storage;
    private bool _isWriting;
    private volatile bool _isBound;
    private volatile bool _hasOpenedPartitions;
    private readonly ClusterFormation _formation;
    private readonly IPeerNetwork? _network;
    private readonly RollbackDetector _rollbacks;
    private DirectoryGenerationUpdater? _generationUpdater;
    private readonly SessionOptions _sessions;
    private readonly CertificateMetrics _certificates;
    private IDisposable? _passwordWatch;

    private BrokerNode(
        BrokerOptions options,
        ResourceLimits limits,
        BrokerStorage storage,
        NodeDependencies dependencies,
        BrokerMetrics metrics,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        (Options, Limits, _storage, Time, Calendar) = (options, limits, storage, time, dependencies.Calendar ?? time);
        Logger = loggers.CreateLogger("RaftLog.Server");
        Random = dependencies.Random;
        var memory = limits.Memory;
        Payloads = new PayloadPool(memory.IdleBufferBytes, dependencies.PoisonsPayloads);
        TailCache = new TailCacheBudget(memory.TailCacheBytes);
        _sessions = dependencies.Sessions ?? new SessionOptions();
        (FormatLevelMin, FormatLevelMax) = (dependencies.FormatLevelMin, dependencies.FormatLevelMax);
        OwnsProcess = dependencies.OwnsProcess;
        _certificates = metrics.Certificates;
        Remote = TieringSetup.Open(options, memory, dependencies.TuneTiering, dependencies.ObjectStore, time, loggers);
        var directory = storage.Directory;
        var clusterId = directory.Formation is { IsComplete: false } ? null : directory.ClusterId;
        Identity = new PeerIdentity(directory.NodeId, directory.NodeUuid, Random.NewGuid(), clusterId);
        Recovery = new MetadataRecoveryDetector(this, storage, _sessions.HeartbeatInterval * 2);
        _rollbacks = new RollbackDetector(storage.Generation, BrokerStorage.PathOf(options.Node), time, Logger);
        if (!PeerListener.IsStandalone(options))
        {
            _network = dependencies.OpenPeerNetwork?.Invoke(Identity with { ClusterId = null })
                ?? new TcpPeerNetwork(
                    Identity,
                    options.Cluster,
                    limits,
                    _rollbacks,
                    Payloads,
                    metrics.Certificates,
                    time,
                    loggers
                );
        }

        Host = new ReplicationHost(
            CreateEnvironment(dependencies.TuneReplication(CreateReplicationOptions()), metrics, loggers)
        );
        metrics.Compaction.Watch(Host.Cleaner);
        metrics.Scrub.Watch(Host.Scrubber);
        if (Remote is { } remote)
        {
            metrics.Tiering.Watch(remote, () => Host.Partitions);
            metrics.Resources.WatchMemory("remote_cache", () => remote.CachedBytes, remote.Options.CacheBytes);
        }

        Peers = _network is null ? null : new PeerDirectory(Identity.Node, options.Cluster, _network, Host);
        _formation = new ClusterFormation(directory, options.Cluster, PeerCalls, time, Logger, () =>
            Random.NewTypeableUuid().ToKafkaString()
        );
        _formation.Register(Calls);
        History = new HistoryGuard(directory, storage.Lineage, storage.Journal, PeerCalls, time, Logger);
        History.Register(Calls);
        Partitions = new BrokerPartitions(Host, BrokerStorage.PathOf(options.Node));
        Blocking = new BlockingThreads(storage.Threads.Io);
        metrics.Resources.SetMemoryBudget(memory.Bytes);
        metrics.Resources.WatchMemory("records", () => Payloads.AllocatedBytes);
        metrics.Resources.WatchMemory("tail_cache", () => TailCache.Bytes, memory.TailCacheBytes);
    }

    internal BrokerOptions Options { get; }

    internal ResourceLimits Limits { get; }

    /// <summary>The configuration sections whose certificates have expired.</summary>
    internal List<string> ExpiredCertificates =>
        [.. from each in _certificates.Expiries where each.At <= Time.GetUtcNow() orderby each.At select each.Section];

    /// <summary>Returns the listeners that offer OAUTHBEARER, but have no signing keys. Set at startup.</summary>
    internal Func<List<string>> ListenersWithoutKeys { get; set; } = static () => [];

    /// <summary>Returns the reasons why Kerberos authentication fails. Set at startup.</summary>
    internal Func<List<string>> KerberosProblems { get; set; } = static () => [];

    /// <inheritdoc cref="NodeDependencies.OwnsProcess"/>
    internal bool OwnsProcess { get; }

    /// <summary>This broker's identity, with the cluster id known at startup.</summary>
    internal PeerIdentity Identity { get; }

    /// <summary>True when this start created the data directory.</summary>
    internal bool IsFirstStart => _storage.Directory.IsNew;

    /// <summary>True if the data directory may be an earlier copy, until the partitions are open.</summary>
    internal bool WasRolledBack => _storage.Generation.MayHaveLostReplicas;

    /// <summary>The clock for everything that does not use <c>Calendar</c>.</summary>
    internal TimeProvider Time { get; }

    /// <summary>The clock for retention, expiry and record timestamps.</summary>
    internal TimeProvider Calendar { get; }

    internal RandomSource Random { get; }

    internal ILogger Logger { get; }

    /// <summary>True for a standalone broker, which has no peers and no peer listener.</summary>
    internal bool IsStandalone => _network is null;

    internal ReplicationHost Host { get; }

    internal WriteAheadLog Wal => _storage.Wal;

    /// <summary>Tiered storage; null without <c>tiering.url</c>.</summary>
    internal RemoteStorage? Remote { get; }

    /// <summary>Completes when the state journal fails, after which no replica can persist its term and vote.</summary>
    internal Task<StateJournalFailedException> JournalFailed => _storage.Journal.Failed;

    /// <inheritdoc cref="DiskProbe.DirectoryDeleted"/>
    internal Task DirectoryDeleted => _storage.Probe.DirectoryDeleted;

    /// <summary>Detects a metadata recovery on another broker.</summary>
    internal MetadataRecoveryDetector Recovery { get; }

    /// <summary>Keeps this broker apart from brokers of another history.</summary>
    internal HistoryGuard History { get; }

    /// <summary>True once the network checks each peer's cluster id and history, and carries Raft messages.</summary>
    internal bool IsBound => _isBound;

    internal BrokerPartitions Partitions { get; }

    internal BlockingThreads Blocking { get; }

    /// <inheritdoc cref="IDiskThreads.OpenersMax"/>
    internal int OpenersMax => _storage.Threads.OpenersMax;

    internal PayloadPool Payloads { get; }

    internal TailCacheBudget TailCache { get; }

    internal PeerCallDispatcher Calls { get; } = new();

    /// <summary>The lowest format level at which this broker serves clients.</summary>
    internal int FormatLevelMin { get; }

    /// <summary>The newest format level that this broker can run.</summary>
    internal int FormatLevelMax { get; }

    /// <summary>
    /// The configured administrator, who can authenticate before any users exist; null if there is none.
    /// </summary>
    internal Administrator? Administrator { get; private init; }

    internal IPeerCalls PeerCalls => (IPeerCalls?)_network ?? new NoPeerCalls(Time);

    /// <summary>The other brokers; null for a standalone broker.</summary>
    internal PeerDirectory? Peers { get; }

    /// <summary>
    /// Advances the data directory's generation. Null before <see cref="ConnectAsync"/> and for a standalone broker.
    /// </summary>
    internal DirectoryGenerationUpdater? GenerationUpdater => Volatile.Read(ref _generationUpdater);

    /// <summary>The peer network; null for a standalone broker.</summary>
    internal IPeerNetwork? Network => _network;

    /// <summary>Opens the data directory. Blocks the calling thread.</summary>
    internal static BrokerNode Open(
        BrokerOptions options,
        ResourceLimits limits,
        NodeDependencies dependencies,
        BrokerMetrics metrics,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        var logger = loggers.CreateLogger("RaftLog.Server");
        var administrator = AuthenticationChecks.ReadAdministrator(options, logger);
        var storage = BrokerStorage.Open(options, limits, BuildIdentity.Version, metrics, time, logger, dependencies);
        try
        {
            return new BrokerNode(options, limits, storage, dependencies, metrics, time, loggers)
            {
                Administrator = administrator,
                _passwordWatch = administrator?.File?.Watch(time),
            };
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    internal PlacementLimits PlacementLimits =>
        new()
        {
            ReplicasPerBrokerMax = Limits.Memory.Replicas,
            IsShortOfSpace = broker => Host.ClusterSpace.Levels.ContainsKey(broker),
        };

    /// <summary>Starts connecting to other brokers and serving their calls.</summary>
    /// <exception cref="BrokerStartException">The seeds run another history of this cluster.</exception>
    internal async Task ConnectAsync(CancellationToken cancellationToken)
    {
        if (_network is null)
            return;
        Peers!.ConnectToSeeds();
        _network.Start(Host.Peers, Calls);

        // Check the history before the first write, so that a rejected directory stays unchanged.
        var formation = _formation.Completed;
        if (formation is not null)
        {
            History.Bind(formation);
            await History.CheckSeedsAsync(Peers.Others, cancellationToken);
        }

        await _rollbacks.StartAsync(Host);
        _generationUpdater = DirectoryGenerationUpdater.Start(
            _storage,
            _rollbacks,
            PeerCalls,
            () => Peers.Others,
            Calls,
            Time
        );
        if (formation is not null)
            Bind(_network, formation);
    }

    /// <summary>
    /// Replays the WAL, which can take long. Call it once peers can connect, so that an unclean election waits for this
    /// broker instead of taking it for lost. Blocks the calling thread.
    /// </summary>
    /// <exception cref="DiskException">The WAL's file cannot be read.</exception>
    internal void RecoverWal()
    {
        Wal.Recover();
        if (Wal.WasCorrupt)
            NodeLog.WalCorrupt(Logger, Path.Combine(BrokerStorage.PathOf(Options.Node), WriteAheadLog.Path));
    }

    /// <summary>Joins or bootstraps the cluster and opens its metadata. May wait until all seeds are up.</summary>
    /// <exception cref="BrokerStartException">The seeds conflict with each other or with this broker.</exception>
    internal async Task<ClusterMember> FormAsync(CancellationToken cancellationToken)
    {
        if (_network is null || Peers is null)
        {
            await Recovery.PrepareAsync(cancellationToken);
            return new ClusterMember(this, _formation.FormStandalone(), _sessions);
        }

        var formation = await _formation.RunAsync(cancellationToken);
        Bind(_network, formation);
        await _rollbacks.WaitForPeersAsync(_network, cancellationToken);
        await Recovery.PrepareAsync(cancellationToken);
        var member = await Task.Run(() => new ClusterMember(this, formation, _sessions), cancellationToken);
        Peers.StartFailureDetection();
        return member;
    }

    /// <summary>Called once all partitions assigned to this broker are open. Blocks the calling thread.</summary>
    internal void OnPartitionsOpened()
    {
        _rollbacks.Complete();
        Host.Rollback.MayHaveLostTerms = false;
        _hasOpenedPartitions = true;
    }

    /// <summary>False until the broker has caught up with the metadata and opened its replicas. Thread-safe.</summary>
    internal bool HasOpenedPartitions() => _hasOpenedPartitions;

    /// <summary>
    /// Starts writing to the data directory, after all startup checks on it have passed. Blocks the calling thread.
    /// </summary>
    internal void StartWriting()
    {
        // No other broker relies on a standalone broker's votes, so a rollback makes none of its replicas suspect. The
        // increment erases the evidence of a rollback, so it waits until the directory is known to be no member's.
        if (_network is null)
            _storage.Generation.Increment();
        Host.Rollback.MayHaveLostTerms = WasRolledBack;
        _storage.StartWriting();
        _isWriting = true;
        Host.ScheduleTrashPurge();

        // Allocates the disk reserve and measures the free space before the first produce.
        if (_storage.Budget.ReserveBytes > 0)
            _ = Host.RunMaintenanceAsync();
    }

    /// <summary>
    /// Writes <c>meta.properties</c> for Kafka's tools. Blocks the calling thread. A write failure affects only those
    /// tools, so it is just logged.
    /// </summary>
    internal void WriteMetaProperties(string clusterId, BrokerEndpoint endpoint)
    {
        try
        {
            var location = BrokerStorage.PathOf(Options.Node);
            _storage.Directory.WriteFileIfChanged(
                MetaProperties.FileName,
                MetaProperties.Write(Identity.Node, Identity.NodeUuid, clusterId, location, endpoint)
            );
        }
        catch (DiskException e)
        {
            NodeLog.NoMetaProperties(Logger, e.Message);
        }
    }

    /// <summary>Disconnects from the other brokers. Later messages are dropped.</summary>
    internal async Task DisconnectAsync()
    {
        Remote?.Dispose();
        _passwordWatch?.Dispose();
        await Recovery.DisposeAsync();
        if (Interlocked.Exchange(ref _generationUpdater, null) is { } generationUpdater)
            await generationUpdater.DisposeAsync();
        if (_network is not null)
            await _network.DisposeAsync();
    }

    /// <summary>Flushes and closes every log, and writes the clean-shutdown marker.</summary>
    internal Task CloseAsync(bool canMarkCleanStop = true) =>
        Task.Run(async () =>
        {
            var logs = Host.Stop();
            Host.Dispose();
            await _storage.Lineage.Saved;
            _storage.Close(logs, Host.IsStoppedDurably && canMarkCleanStop);
            _storage.Dispose();
        });

    /// <summary>
    /// Cleans up after a failed or cancelled start. If writing had begun, closes the logs as in a normal shutdown.
    /// </summary>
    internal async Task AbortStartAsync()
    {
        if (!_isWriting)
        {
            await AbandonAsync();
            return;
        }

        // Unopened replicas are unchanged, so their logs are known to be clean only if the previous shutdown was clean.
        await DisconnectAsync();
        await CloseAsync(canMarkCleanStop: _storage.Directory.WasStoppedCleanly);
    }

    /// <summary>
    /// Releases all resources without a clean shutdown. Like a crash, except that the threads are stopped.
    /// </summary>
    internal async Task AbandonAsync()
    {
        await DisconnectAsync();
        Host.Dispose();
        await _storage.Lineage.Saved;
        _storage.Dispose();
    }

    private void Bind(IPeerNetwork network, Formation formation)
    {
        History.Bind(formation);
        network.BindToCluster(formation.ClusterId, History);
        _isBound = true;
    }

    private ReplicationEnvironment CreateEnvironment(
        ReplicationOptions options,
        BrokerMetrics metrics,
        ILoggerFactory loggers
    ) =>
        new()
        {
            Directory = _storage.Directory,
            Journal = _storage.Journal,
            Wal = _storage.Wal,
            Flusher = _storage.Threads.Flusher,
            DiskProbe = _storage.Probe,
            Io = _storage.Threads.Io,
            Truncations = _storage.Threads.Truncations,
            Payloads = Payloads,
            TailBudget = TailCache,
            Transport = (IPeerTransport?)_network ?? new NoPeers(),
            Random = Random,
            Time = Time,
            Calendar = Calendar,
            Loggers = loggers,
            Remote = Remote,
            Checkpoint = _storage.Checkpoint,
            Observer = new ReplicationObserver(metrics.Raft, metrics.Compaction, metrics.History, Identity.Node),
            Options = options,
        };

    private ReplicationOptions CreateReplicationOptions() =>
        Limits.Memory.Apply(
            new ReplicationOptions
            {
                ElectionTimeout = Options.Cluster.ElectionTimeout,
                Heartbeat = Options.Cluster.Heartbeat,
                PreferredLeaderDelay = Options.Cluster.PreferredLeaderDelay,
                SlowDiskThreshold = Options.Node.IsInMemory ? TimeSpan.Zero : Options.Storage.SlowDiskThreshold,
                FreeDiskBytesMin = Options.Storage.MinFreeDisk,
                ScrubBytesPerSecond = Options.Node.IsInMemory ? 0 : Options.Storage.ScrubRate,
                ScrubInterval = Options.Storage.ScrubInterval,
                InFlightBytesMax = _storage.Budget.UncommittedBytes,
            }
        );
}
