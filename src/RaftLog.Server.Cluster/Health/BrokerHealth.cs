using RaftLog.PeerProtocol;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Node;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Cluster.Health;

/// <summary>The broker's lifecycle state and readiness checks.</summary>
internal sealed class BrokerHealth : IBrokerHealth, IRestartPermission
{
    private static readonly IReadOnlyList<string> NotRunning = ["this broker is starting or stopping"];

    private volatile BrokerState _state = BrokerState.Starting;
    private volatile RestartPermission? _restart;
    private readonly Lock _lock = new();
    private (BrokerNode Node, ClusterMember Member)? _watched;

    public BrokerState State
    {
        get => _state;
        internal set => _state = value;
    }

    private RestartPermission? Restart => State == BrokerState.Ready ? _restart : null;

    public IReadOnlyList<HealthCheck> Checks()
    {
        (BrokerNode Node, ClusterMember Member)? watched;
        lock (_lock)
            watched = _watched;
        return watched is var (node, member)
            ? Checks(node, member, new ReplicaHealthSnapshot(node, member))
            : [new HealthCheck("cluster", false, "not found or formed yet")];
    }

    /// <summary>Runs the checks with a <paramref name="replicaHealth"/> that the caller can reuse.</summary>
    internal static IReadOnlyList<HealthCheck> Checks(
        BrokerNode node,
        ClusterMember member,
        ReplicaHealthSnapshot replicaHealth
    )
    {
        var metadata = member.Metadata.Status;
        var isUsable = node.IsStandalone ? metadata.CanServe : metadata.Health < ReplicaHealth.Failed;
        return
        [
            new HealthCheck("metadata", isUsable, $"{metadata.Health}, term {metadata.Term}"),
            // This check does not affect readiness: partitions work without a controller, and a controller failure
            // would otherwise make every broker unready at once.
            new HealthCheck("controller", !metadata.Leader.IsNone, $"{metadata.Leader}", IsRequired: false),
            new HealthCheck(
                "cluster",
                member.IsUnfenced,
                member.IsUnfenced ? "registered and unfenced" : "not registered, or fenced"
            ),
            new HealthCheck(
                "partitions",
                member.IsCaughtUp,
                member.IsCaughtUp ? "opened according to the metadata" : "the metadata is not applied yet"
            ),
            IsolationCheck.Run(node, member),
            DiskLatency(node.Host.Disk.Report),
            .. node.ListenersWithoutKeys() is [_, ..] listeners ? (HealthCheck[])[SigningKeys(listeners)] : [],
            .. Tiering(node, member),
            // These checks do not affect readiness: one failed partition must not take the others out of service, or
            // block an orchestrator forever.
            .. OptionalChecks(replicaHealth, isFull: !node.Host.AcceptsProduces),
            Clock(node, member),
            .. ShareGroups(node),
            .. Seeds(node, member),
            .. node.ExpiredCertificates is [_, ..] expired ? (HealthCheck[])[Certificates(expired)] : [],
            .. node.KerberosProblems() is [_, ..] kerberos ? (HealthCheck[])[Kerberos(kerberos)] : [],
        ];
    }

    public IReadOnlyList<string> ReasonsAgainstRestart() => Restart?.LocalReasons() ?? NotRunning;

    Task<IReadOnlyList<string>> IRestartPermission.CheckAsync() => Restart?.CheckAsync() ?? Task.FromResult(NotRunning);

    Task<IReadOnlyList<string>> IRestartPermission.AcquireLeaseAsync(CancellationToken cancellationToken) =>
        Restart?.AcquireLeaseAsync(cancellationToken) ?? Task.FromResult(NotRunning);

    internal void Watch(BrokerNode node, ClusterMember member)
    {
        lock (_lock)
            _watched = (node, member);
        _restart = new RestartPermission(node, member, this);
        _restart.Register(node.Calls);
    }

    private static HealthCheck SigningKeys(List<string> listeners) =>
        new(
            "signingKeys",
            false,
            $"listener {Phrases.List(listeners)} has no OAuth signing keys (JWKS); the broker's log has the reason"
        );

    /// <summary>A broker without an object store has this check only while its partitions need a store.</summary>
    private static HealthCheck[] Tiering(BrokerNode node, ClusterMember member)
    {
        var ofPartitions =
            from partition in node.Host.Partitions
            let status = partition.Tiering.Status
            where status.Problem is not null || status.IsOverdue
            select $"{partition.Name}: {status.Problem ?? "Uploads are overdue."}";
        var problem = member.Backup?.Leaders.Failure ?? ofPartitions.FirstOrDefault();
        return problem is null && member.Backup is null
            ? []
            : [new HealthCheck("tiering", problem is null, problem ?? "uploads are on time", IsRequired: false)];
    }

    /// <summary>Present only while the broker leads a partition that is near its limit of share groups.</summary>
    private static HealthCheck[] ShareGroups(BrokerNode node) =>
        node.Host.Partitions.MaxBy(static partition => partition.Shares.GroupsCount)
            is { Shares.GroupsCount: >= PartitionShares.GroupsMax * 4 / 5 and var count } fullest
            ?
            [
                new(
                    "shareGroups",
                    false,
                    $"{fullest.Name} has {count} of at most {PartitionShares.GroupsMax} share groups",
                    IsRequired: false
                ),
            ]
            : [];

    /// <summary>Present only while a seed is in another cluster. A registered seed counts as down instead.</summary>
    private static HealthCheck[] Seeds(BrokerNode node, ClusterMember member)
    {
        var ids = (node.Network?.InOtherCluster ?? [])
            .Select(static seed => seed.Value)
            .Except(member.Metadata.Image.Brokers.Keys)
            .Order()
            .ToList();
        return ids.Count == 0
            ? []
            :
            [
                new(
                    "seeds",
                    false,
                    $"cluster.seeds lists {Phrases.Brokers(ids)} of another cluster",
                    IsRequired: false
                ),
            ];
    }

    /// <summary>Checks that need an operator's attention but do not affect readiness.</summary>
    private static IEnumerable<HealthCheck> OptionalChecks(ReplicaHealthSnapshot replicaHealth, bool isFull)
    {
        var problems = replicaHealth.StorageProblems();
        yield return new HealthCheck(
            "storage",
            problems.Count == 0,
            problems.Count == 0 ? "every replica is usable" : string.Join("; ", problems),
            IsRequired: false
        );
        var leaderless = replicaHealth.Leaderless();
        yield return new HealthCheck(
            "leaders",
            leaderless.Count == 0,
            leaderless.Count == 0
                ? "every partition of this broker has a leader"
                : $"missing for {ReplicaHealthSnapshot.FormatNames(leaderless)}",
            IsRequired: false
        );
        yield return new HealthCheck(
            "disk",
            !isFull,
            isFull ? "full: produce requests are rejected until space is freed" : "accepts produce requests",
            IsRequired: false
        );
    }

    /// <summary>Disks that are all slow do not affect readiness: clients would find no better broker.</summary>
    private static HealthCheck DiskLatency(DiskReport disk)
    {
        const string Name = "diskLatency";
        var waited = $"a write has waited {(long)disk.Latency.TotalSeconds} s";
        return disk.State switch
        {
            DiskState.Failed => new(Name, false, $"{waited}, so this broker transfers its leaderships where it can"),
            DiskState.Slow => new(Name, false, $"{waited}, and other brokers' disks are slow too", IsRequired: false),
            _ => new(Name, true, "normal"),
        };
    }

    /// <summary>Open connections outlast a certificate, so its expiry does not affect readiness.</summary>
    private static HealthCheck Certificates(List<string> expired) =>
        new("certificates", false, $"the certificate in {Phrases.List(expired)} has expired", IsRequired: false);

    /// <summary>Open connections and other mechanisms need no Kerberos, so it does not affect readiness.</summary>
    private static HealthCheck Kerberos(List<string> problems) =>
        new("keytabs", false, string.Join("; ", problems), IsRequired: false);

    private static HealthCheck Clock(BrokerNode node, ClusterMember member)
    {
        if (node.Host.IsClockDisputed)
            return new HealthCheck(
                "clock",
                false,
                "the clock differs from the other brokers' clocks by more than 10 minutes: time-based retention is paused until they agree",
                IsRequired: false
            );
        if (!node.Host.IsClockTrusted)
            return new HealthCheck(
                "clock",
                false,
                "the clock jumped, or the machine was suspended: time-based retention is paused until the clock has been steady for 10 minutes, or for a day if it jumped ahead by more than a day",
                IsRequired: false
            );
        var difference = member.ClockSkew;
        return difference <= BrokerClocks.SkewMax
            ? new HealthCheck("clock", true, "steady", IsRequired: false)
            : new HealthCheck(
                "clock",
                false,
                $"clock skew between two brokers is {(long)difference.TotalSeconds} s",
                IsRequired: false
            );
    }
}
