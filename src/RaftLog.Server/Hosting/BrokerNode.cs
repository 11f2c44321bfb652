using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Replication;
using RaftLog.Server.Cluster;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting.Control;
using RaftLog.Server.Hosting.Forming;
using RaftLog.Server.Hosting.Recovery;
using RaftLog.Server.Limits;
using RaftLog.Server.Observability;
using RaftLog.Server.Requests;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using RaftLog.PeerProtocol;

namespace RaftLog.Server.Hosting;

/// <summary>A broker without its sockets: storage, Raft groups, the way to other brokers, and, once it is found, its cluster.</summary>
internal sealed class BrokerNode
{
    private readonly BrokerStorage _storage;
    private bool _isWriting;
    private readonly ClusterFormation _formation;
    private readonly IPeerNetwork? _network;
    private readonly RollbackWatch _rollbacks;
    private DirectoryAgeing? _ageing;
    private readonly SessionOptions _sessions;

    private BrokerNode(
        BrokerOptions options, ResourceLimits limits, BrokerStorage storage, BrokerDependencies dependencies, BrokerMetrics metrics, TimeProvider time, ILoggerFactory loggers)
    {
        (Options, Limits, _storage, Time, Calendar) = (options, limits, storage, time, dependencies.Calendar ?? time);
        Logger = loggers.CreateLogger("RaftLog.Server");
        var memory = limits.Memory;
        Payloads = new PayloadPool(memory.IdleBufferBytes);
        TailCache = new TailCacheBudget(memory.TailCacheBytes);
        _sessions = dependencies.Sessions ?? new SessionOptions();
        FormatLevelMax = dependencies.FormatLevelMax;
        OwnsProcess = dependencies.OwnsProcess;
        RequestFaults = dependencies.RequestFaults;
        var directory = storage.Directory;
        var clusterId = directory.Formation is { IsComplete: false } ? null : directory.ClusterId;
        Identity = new PeerIdentity(directory.NodeId, directory.NodeUuid, Guid.NewGuid(), clusterId);
        Recovery = new RecoveryWatch(this, storage, _sessions.BeatInterval * 2);
        _rollbacks = new RollbackWatch(storage.Age, BrokerStorage.PathOf(options.Node), time, Logger);
        if (!PeerListener.IsAlone(options))
        {
            _network = dependencies.OpenPeerNetwork?.Invoke(Identity) ?? new TcpPeerNetwork(Identity, options.Cluster, memory, _rollbacks, Payloads, metrics.Certificates, time, loggers);
        }

        Host = new ReplicationHost(new ReplicationEnvironment
        {
            Directory = directory,
            Journal = storage.Journal,
            Flusher = storage.Flusher,
            Io = storage.Io,
            Payloads = Payloads,
            TailBudget = TailCache,
            Transport = (IPeerTransport?)_network ?? new NoPeers(),
            Random = new SystemRandom(),
            Time = time,
            Calendar = Calendar,
            Loggers = loggers,
            Checkpoints = storage.Checkpoints,
            Checkpoint = storage.Checkpoint,
            Observer = new ReplicationObserver(metrics.Raft, metrics.Compaction, metrics.History, Identity.Node),
            Options = memory.Apply(new ReplicationOptions
            {
                ElectionTimeout = options.Cluster.ElectionTimeout,
                Heartbeat = options.Cluster.Heartbeat,
                PreferredLeaderDelay = options.Cluster.PreferredLeaderDelay,
                FreeDiskBytesMin = options.Storage.MinFreeDisk,
                UncommittedBytesTotalMax = Math.Min(new ReplicationOptions().UncommittedBytesTotalMax, storage.Budget.UncommittedBytes),
            }),
        });
        metrics.Compaction.Watch(Host.Cleaner);
        Peers = _network is null ? null : new PeerBook(Identity.Node, options.Cluster, _network, Host);
        _formation = new ClusterFormation(directory, options.Cluster, PeerCalls, time, Logger, static () => KafkaUuid.NewTypeable().ToKafkaString());
        _formation.Register(Calls);
        Partitions = new BrokerPartitions(Host, BrokerStorage.PathOf(options.Node));
        Blocking = new BlockingThreads(storage.Io);
        metrics.Resources.SetMemoryBudget(memory.Bytes);
        metrics.Resources.WatchMemory("records", () => Payloads.AllocatedBytes);
        metrics.Resources.WatchMemory("tail_cache", () => TailCache.Bytes, memory.TailCacheBytes);
    }

    internal BrokerOptions Options { get; }

    internal ResourceLimits Limits { get; }

    /// <inheritdoc cref="BrokerDependencies.OwnsProcess"/>
    internal bool OwnsProcess { get; }

    /// <summary>Who this broker is. The cluster is the one it knew when it started.</summary>
    internal PeerIdentity Identity { get; }

    /// <summary>True when this start made the data directory.</summary>
    internal bool IsFirstStart => _storage.Directory.IsNew;

    /// <summary>The clock everything here goes by, except for the age of data.</summary>
    internal TimeProvider Time { get; }

    /// <summary>The clock by which data grow old.</summary>
    internal TimeProvider Calendar { get; }

    internal ILogger Logger { get; }

    /// <summary>True for a broker that has no peers and listens to none.</summary>
    internal bool IsAlone => _network is null;

    internal ReplicationHost Host { get; }

    /// <summary>Completes when term and vote of no replica here can be saved any more.</summary>
    internal Task<StateJournalFailedException> JournalFailed => _storage.Journal.Failed;

    /// <summary>Detects a metadata recovery on another broker.</summary>
    internal RecoveryWatch Recovery { get; }

    internal BrokerPartitions Partitions { get; }

    internal BlockingThreads Blocking { get; }

    internal PayloadPool Payloads { get; }

    internal TailCacheBudget TailCache { get; }

    /// <summary>What other brokers may ask this one.</summary>
    internal PeerCallDispatcher Calls { get; } = new();

    /// <summary>What goes wrong with requests on purpose; null but in tests of clients.</summary>
    internal IRequestFaults? RequestFaults { get; }

    /// <summary>The newest format level that this broker can run.</summary>
    internal int FormatLevelMax { get; }

    /// <summary>Who can log in before there are users; null for nobody.</summary>
    internal (string Name, string Password)? Administrator { get; private init; }

    /// <summary>What this broker may ask others.</summary>
    internal IPeerCalls PeerCalls => (IPeerCalls?)_network ?? new NoPeerCalls();

    /// <summary>The other brokers; null for one that is alone.</summary>
    internal PeerBook? Peers { get; }

    /// <summary>Makes the data directory older; null before <see cref="ConnectAsync"/>, and for a broker that is alone.</summary>
    internal DirectoryAgeing? Ageing => Volatile.Read(ref _ageing);

    /// <summary>The way to them; null for one that is alone.</summary>
    internal IPeerNetwork? Network => _network;

    /// <summary>Opens the data directory. Blocks.</summary>
    internal static BrokerNode Open(
        BrokerOptions options, ResourceLimits limits, BrokerDependencies dependencies, BrokerMetrics metrics, TimeProvider time, ILoggerFactory loggers)
    {
        var logger = loggers.CreateLogger("RaftLog.Server");
        var administrator = LoginChecks.ReadAdministrator(options);
        var storage = BrokerStorage.Open(options, limits.Files, BuildIdentity.Version, metrics, time, logger, dependencies);
        try
        {
            return new BrokerNode(options, limits, storage, dependencies, metrics, time, loggers) { Administrator = administrator };
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    /// <summary>Begins to look for the other brokers; they may look for this one from now on.</summary>
    internal async Task ConnectAsync()
    {
        if (_network is null) return; // nobody to compare with: the directory of one that is alone may be moved and restored freely
        await _rollbacks.StartAsync(Host);
        Peers!.Begin();
        _ageing = DirectoryAgeing.Start(_storage, PeerCalls, () => Peers.Others, Calls, Time);
        _network.Start(Host, Calls);
    }

    /// <summary>Finds or forms this broker's cluster, which may take until all seeds are there, and opens its metadata.</summary>
    /// <exception cref="BrokerStartException">The seeds contradict each other, or this broker.</exception>
    internal async Task<ClusterMember> FormAsync(CancellationToken cancellationToken)
    {
        if (_network is null || Peers is null)
        {
            await Recovery.PrepareAsync(cancellationToken);
            return new ClusterMember(this, _formation.FormAlone(), _sessions);
        }

        var formation = await _formation.RunAsync(cancellationToken);
        _network.EnterCluster(formation.ClusterId);
        await _rollbacks.HearAsync(_network, cancellationToken);
        await Recovery.PrepareAsync(cancellationToken);
        var member = await Task.Run(() => new ClusterMember(this, formation, _sessions), cancellationToken);
        Peers.Enter();
        return member;
    }

    /// <summary>Every partition that the cluster's metadata give to this broker has been opened. Blocks.</summary>
    internal void PartitionsAreOpen()
    {
        if (!IsAlone) _rollbacks.Settle();
    }

    /// <summary>Begins the run: nothing can refuse the directory any more. Blocks.</summary>
    internal void StartWriting()
    {
        _storage.StartWriting();
        _isWriting = true;
        Host.PurgeTrashSoon();

        // Allocates the reserve and measures the free space before the first produce.
        if (_storage.Budget.ReserveBytes > 0) _ = Host.CareNowAsync();
    }

    /// <summary>Tells Kafka's tools, on this machine, who this broker is. Blocks; a disk that refuses costs nobody but them.</summary>
    internal void WriteMetaProperties(string clusterId, BrokerEndpoint endpoint)
    {
        try
        {
            var location = BrokerStorage.PathOf(Options.Node);
            _storage.Directory.KeepForTools(MetaProperties.FileName, MetaProperties.Write(Identity.Node, Identity.NodeUuid, clusterId, location, endpoint));
        }
        catch (DiskException e)
        {
            Log.NoMetaProperties(Logger, e.Message);
        }
    }

    /// <summary>Lets the other brokers go; what is sent from here on is dropped.</summary>
    internal async Task DisconnectAsync()
    {
        await Recovery.DisposeAsync();
        if (Interlocked.Exchange(ref _ageing, null) is { } ageing) await ageing.DisposeAsync();
        if (_network is not null) await _network.DisposeAsync();
    }

    /// <summary>Flushes and closes every log, and leaves the mark of a clean stop.</summary>
    internal Task CloseAsync(bool isWholeNodeSound = true) => Task.Run(() =>
    {
        var logs = Host.Stop();
        Host.Dispose();
        _storage.Close(logs, Host.IsStoppedDurably && isWholeNodeSound);
        _storage.Dispose();
    });

    /// <summary>After a start that failed, or was given up: what it has begun to write is closed as by any stop.</summary>
    internal async Task GiveUpAsync()
    {
        if (!_isWriting)
        {
            await AbandonAsync();
            return;
        }

        // Replicas that have not been opened are as they were: their logs are vouched for only if the last stop did.
        await DisconnectAsync();
        await CloseAsync(isWholeNodeSound: _storage.Directory.WasStoppedCleanly);
    }

    /// <summary>Lets go of everything; like a crash, but the threads end.</summary>
    internal async Task AbandonAsync()
    {
        await DisconnectAsync();
        Host.Dispose();
        _storage.Dispose();
    }
}
