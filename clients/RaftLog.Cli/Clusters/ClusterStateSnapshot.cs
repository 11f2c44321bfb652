using RaftLog.Admin.Health;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Cli.Status;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Clusters;

/// <summary>
/// A snapshot of cluster state. It is needed most during outages, so parts whose requests time out are omitted.
/// </summary>
/// <param name="Cluster">The cluster and its brokers.</param>
/// <param name="Topics">The topics that the user may describe.</param>
/// <param name="Quorum">The metadata quorum, or null if the controller did not respond.</param>
/// <param name="Reassignments">The ongoing reassignments, or null if the controller did not respond.</param>
/// <param name="LogDirs">The log directories of the brokers that responded.</param>
internal sealed record ClusterStateSnapshot(
    ClusterDescription Cluster,
    IReadOnlyList<TopicDescription> Topics,
    QuorumDescription? Quorum,
    IReadOnlyDictionary<TopicPartition, Reassignment>? Reassignments,
    IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> LogDirs
)
{
    /// <summary>The timeout for each optional request. It is long enough for a leader election.</summary>
    internal static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The live status, already applied to the topics; null if the cluster does not report it.</summary>
    internal StatusReport? Status { get; init; }

    /// <summary>True if the brokers lack DescribeQuorum. Their metadata then names the real controller.</summary>
    internal bool UsesZooKeeper { get; init; }

    internal int? Controller =>
        UsesZooKeeper && Cluster.Controller >= 0 ? Cluster.Controller : Quorum?.Leader ?? Status?.Controller;

    internal int? BrokerInMaintenance => Status?.Brokers.FirstOrDefault(static broker => broker.IsInMaintenance)?.Id;

    internal IEnumerable<BrokerDescription> Running => Cluster.Brokers.Where(broker => !IsDown(broker));

    /// <summary>
    /// The brokers that were unregistered without a drain, and so still have replicas. Apache Kafka may omit a broker
    /// that is merely down, so this is empty for Kafka.
    /// </summary>
    internal HashSet<int> FindRemovedBrokers() =>
        Status is null
            ? []
            :
            [
                .. Partitions
                    .SelectMany(static p => p.State.Replicas)
                    .Except(Cluster.Brokers.Select(static broker => broker.Id)),
            ];

    internal RackMap Racks => new(Cluster.Brokers.Select(static broker => (broker.Id, broker.Rack)));

    internal IEnumerable<PlacementBroker> PlacementBrokers =>
        Cluster.Brokers.Select(broker => new PlacementBroker(broker.Id, broker.Rack)
        {
            IsDown = IsDown(broker),
            IsExcluded = Status?.Excluded?.Contains(broker.Id) == true,
            IsInMaintenance = broker.Id == BrokerInMaintenance,
            MayStopSoon = broker.Id == BrokerInMaintenance || Status.FindBroker(broker.Id)?.HasJustStarted == true,
        });

    internal IEnumerable<(TopicPartition Name, PartitionDescription State)> Partitions =>
        Topics.SelectMany(static topic =>
            topic.Partitions.Select((state, index) => (new TopicPartition(topic.Name, index), state))
        );

    /// <exception cref="RaftLogException">The user may not describe the cluster.</exception>
    internal static Task<ClusterStateSnapshot> TakeAsync(AdminClient admin, CancellationToken ct) =>
        TakeAsync(admin, new StatusQuery(Brokers: true), ct);

    /// <exception cref="RaftLogException">The user may not describe the cluster.</exception>
    internal static async Task<ClusterStateSnapshot> TakeAsync(
        AdminClient admin,
        StatusQuery query,
        CancellationToken ct
    )
    {
        var cluster = await HedgedRead.RunAsync(admin.DescribeClusterAsync, ct);
        var status = await LiveStatus.ReadAsync(admin, query, ct);

        // Do not wait for responses that cannot come.
        var mayHaveController = status?.HasMetadataQuorum != false;
        var usesZooKeeper = false;
        var quorum = mayHaveController ? ReadQuorumAsync() : Task.FromResult<QuorumDescription?>(null);
        var moves = mayHaveController
            ? TryQueryAsync(end => HedgedRead.RunAsync(admin.ListReassignmentsAsync, end), ct)
            : Task.FromResult<IReadOnlyDictionary<TopicPartition, Reassignment>?>(null);
        var logDirs = cluster
            .Brokers.Where(broker => !IsDown(status, broker))
            .ToDictionary(
                static broker => broker.Id,
                broker => TryQueryAsync(timeout => admin.DescribeLogDirsAsync(broker.Id, timeout), ct)
            );
        await Task.WhenAll([quorum, moves, .. logDirs.Values]);

        // A broker may have failed, or the controller may have been elected or lost, during the wait.
        var isAnySilent = (await Task.WhenAll(logDirs.Values)).Any(static each => each is null);
        if (status is not null && (isAnySilent || status.Controller.HasValue != (await quorum is not null)))
            status = await LiveStatus.ReadAsync(admin, query, ct);
        var answered = new Dictionary<int, IReadOnlyList<LogDirDescription>>();
        foreach (var (broker, asked) in logDirs)
        {
            if (await asked is { } directories)
                answered[broker] = directories;
        }

        return new ClusterStateSnapshot(
            cluster,
            (await HedgedRead.RunAsync(end => admin.DescribeTopicsAsync(end).ToListAsync(end).AsTask(), ct)).ConvertAll(
                status.Correct
            ),
            await quorum,
            await moves,
            answered
        )
        {
            Status = status,
            UsesZooKeeper = usesZooKeeper,
        };

        async Task<QuorumDescription?> ReadQuorumAsync()
        {
            try
            {
                return await TryQueryAsync(end => HedgedRead.RunAsync(admin.DescribeQuorumAsync, end), ct);
            }
            catch (RaftLogException e) when (e.ErrorCode == ErrorCode.UnsupportedVersion)
            {
                usesZooKeeper = true;
                return null;
            }
        }
    }

    /// <summary>True if the broker is fenced, or the other brokers cannot reach it.</summary>
    internal bool IsDown(BrokerDescription broker) => IsDown(Status, broker);

    /// <summary>Returns the next step in case a broker that is down is permanently lost.</summary>
    internal string AdviceIfLost(int broker) =>
        Status.FindBroker(broker)?.AdviceIfLost
        ?? LostBrokerAdvice.For(
            broker,
            Controller is not null,
            Running.Count(),
            Partitions
                .Where(p => p.State.Replicas.Contains(broker))
                .Select(p => (TargetReplicasOf(p.Name, p.State).Count, p.State.Leader >= 0))
        );

    /// <summary>
    /// Returns the brokers of each partition. For a topic that the user may not describe, these are the brokers whose
    /// log directories list the partition.
    /// </summary>
    internal ILookup<TopicPartition, int> ReplicasOfAllPartitions()
    {
        var described = Topics.Select(static topic => topic.Name).ToHashSet();
        var hidden =
            from broker in LogDirs
            from directory in broker.Value
            from name in directory.Replicas.Keys
            where !described.Contains(name.Topic)
            select (Name: name, Broker: broker.Key);
        return Partitions
            .SelectMany(static p => p.State.Replicas.Select(broker => (p.Name, Broker: broker)))
            .Concat(hidden)
            .ToLookup(static each => each.Name, static each => each.Broker);
    }

    /// <summary>Returns a partition's replicas, or its target replicas during a reassignment.</summary>
    internal IReadOnlyList<int> TargetReplicasOf(TopicPartition name, PartitionDescription state) =>
        Reassignments?.GetValueOrDefault(name) is { } move ? [.. move.Replicas.Except(move.Removing)] : state.Replicas;

    /// <summary>
    /// Starts a plan for the given topics, or for all. It prefers the brokers that have room for a replica.
    /// <see cref="ReassignmentRunner"/> rejects a plan that does not fit.
    /// </summary>
    internal Placement NewPlacement(params string[] topics) => NewPlacement(topics, static _ => true);

    /// <inheritdoc cref="NewPlacement(string[])"/>
    internal Placement NewPlacement(string[] topics, Func<PartitionDescription, bool> isReassignable)
    {
        var partitions = Partitions.Where(p => topics.Length == 0 || topics.Contains(p.Name.Topic)).ToList();
        return new(
            PlacementBrokers.Select(broker =>
                RoomOf(broker.Id) is { } room
                    ? broker with
                    {
                        CapacityBytes = room + partitions.Sum(p => BytesOn(broker.Id, p.Name)),
                    }
                    : broker
            ),
            partitions.Select(p => new PlacementPartition(p.Name, TargetReplicasOf(p.Name, p.State))
            {
                Witness = Status.Find(p.Name)?.Witness,
                Bytes = BytesOf(p.Name) ?? 0,
                IsReassignable = isReassignable(p.State),
            })
        )
        {
            MayExceedCapacity = true,
        };
    }

    /// <summary>Returns a broker's data directories; none if it did not respond.</summary>
    internal IEnumerable<DiskEvidence> DisksOf(int broker) =>
        Status.FindBroker(broker)?.Disks
        ?? LogDirs
            .GetValueOrDefault(broker)
            ?.Select(static each => new DiskEvidence(
                each.Path,
                each.TotalBytes,
                each.UsableBytes,
                IsOffline: each.IsOffline
            ))
        ?? [];

    /// <summary>Returns the bytes that new replicas may take on a broker; null if unknown.</summary>
    internal long? RoomOf(int broker) =>
        DisksOf(broker).ToList() is [_, ..] disks && disks.TrueForAll(static disk => disk.RoomBytes is not null)
            ? disks.Sum(static disk => disk.RoomBytes)
            : null;

    /// <summary>Returns the size of a partition's replica on a broker; 0 if there is none.</summary>
    internal long BytesOn(int broker, TopicPartition name) =>
        LogDirs.GetValueOrDefault(broker)?.Max(directory => directory.Replicas.GetValueOrDefault(name)?.Bytes) ?? 0;

    /// <summary>Returns the size of a partition's largest replica, or null if no broker reported it.</summary>
    internal long? BytesOf(TopicPartition name) =>
        LogDirs
            .Values.SelectMany(static all => all)
            .Max(directory => directory.Replicas.GetValueOrDefault(name)?.Bytes);

    /// <exception cref="CliException">The cluster has no such broker.</exception>
    internal BrokerDescription BrokerOf(int id) =>
        Cluster.Brokers.FirstOrDefault(broker => broker.Id == id)
        ?? throw new CliException(
            ExitCode.NotFound,
            $"There is no broker {id}.",
            $"The broker ids are {string.Join(", ", Cluster.Brokers.Select(static broker => broker.Id))}.",
            "raftlog cluster nodes"
        );

    /// <summary>
    /// Returns the quorum. Commands that change the cluster call this so that they never plan from incomplete state.
    /// </summary>
    /// <exception cref="CliException">The metadata has no leader.</exception>
    internal QuorumDescription RequireController() =>
        Quorum is not null && Reassignments is not null
            ? Quorum
            : throw CliException.Unchanged(
                Status is { HasMetadataQuorum: false }
                    ? "There is no controller, because a majority of the metadata voters is down."
                    : $"No controller responded within {DisplayFormat.Duration(QueryTimeout)}.",
                "raftlog cluster health"
            );

    /// <exception cref="CliException">The cluster is Apache Kafka.</exception>
    internal StatusReport RequireStatus() =>
        Status
        ?? throw new CliException(
            ExitCode.Conflict,
            "This cluster does not support the command.",
            "The responding broker is not a RaftLog broker.",
            "Check the cluster with: raftlog cluster health"
        );

    /// <summary>
    /// Checks that all topics are visible. Metadata silently omits topics that the user may not describe, but the log
    /// directories list them.
    /// </summary>
    /// <exception cref="CliException">
    /// Some topics are hidden, or an unfenced broker did not report its log directories.
    /// </exception>
    internal void RequireAllTopics()
    {
        if (Running.FirstOrDefault(broker => !LogDirs.ContainsKey(broker.Id)) is { } silent)
            throw CliException.Unchanged(
                $"Broker {silent.Id} did not report its replicas within {DisplayFormat.Duration(QueryTimeout)}.",
                "raftlog cluster health"
            );
        var hidden = LogDirs
            .Values.SelectMany(static all => all)
            .SelectMany(static directory => directory.Replicas.Keys)
            .Select(static name => name.Topic)
            .Except(Topics.Select(static topic => topic.Name))
            .Count();
        if (hidden == 0)
            return;
        throw new CliException(
            ExitCode.NotAuthorized,
            "Nothing was changed.",
            $"The brokers hold {DisplayFormat.Count(hidden, "topic")} that you are not authorized to describe, or a topic was just created or deleted.",
            "Run the command as a user with Describe on all topics."
        );
    }

    private static bool IsDown(StatusReport? status, BrokerDescription broker) =>
        status.FindBroker(broker.Id)?.IsDown ?? broker.IsFenced;

    private static async Task<T?> TryQueryAsync<T>(Func<CancellationToken, Task<T>> query, CancellationToken ct)
        where T : class
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(QueryTimeout);
        try
        {
            return await query(timeout.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return null;
        }
        catch (RaftLogException e) when (e.IsRetriable || e.ErrorCode == ErrorCode.BrokerNotAvailable)
        {
            return null;
        }
    }
}
