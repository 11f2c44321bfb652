using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.ClusterOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>cluster</c>.</summary>
internal static class ClusterKeys
{
    internal static SectionKey<BrokerOptions, ClusterOptions> Section() =>
        new(
            "cluster",
            o => o.Cluster,
            "The cluster the broker belongs to. Without seeds the broker is standalone.",
            [
                Key("name", new Text("a name"), o => o.Name, (o, v) => o.Name = v, "A display name for logs."),
                Key(
                    "id",
                    new OptionalText(new Text("a cluster id of 22 URL-safe base64 characters", IsClusterId)),
                    o => o.Id,
                    (o, v) => o.Id = v,
                    "The cluster id this broker must have. Null uses the id in the data directory, or makes a new one when there is none."
                ),
                .. Timing(),
                Flag(
                    "holdFormatLevel",
                    o => o.HoldFormatLevel,
                    (o, v) => o.HoldFormatLevel = v,
                    "Whether the format level stays as it is after an upgrade, so that the cluster can be downgraded. One broker's setting holds the whole cluster. To raise the level: `raftlog cluster features upgrade raftlog.format.level`."
                ),
                new ValueListKey<ClusterOptions, int>(
                    "upgradeWithout",
                    new WholeNumber(0),
                    o => o.UpgradeWithout,
                    "The ids of brokers that an offline upgrade does not wait for, because they cannot start. One broker's setting is enough, and it overrides their `cluster.holdFormatLevel`. They keep their replicas, and can return with the new release."
                )
                {
                    AllowsEmpty = true,
                },
                Key(
                    "replicationConnections",
                    new Optional<int>(new WholeNumber(1, 32)),
                    o => o.ReplicationConnections,
                    (o, v) => o.ReplicationConnections = v,
                    "The connections to each other broker over which the partitions are replicated. Heartbeats, votes, snapshots and large batches use four further connections. Null means one per four CPUs, from 1 to 8; a small memory budget lowers it. A large cluster gets fewer if the open file limit is low."
                ),
                BalancerKeys.Section(),
                PeerListenerKeys.Section(),
                Seeds(),
                FileKey(
                    "secretFile",
                    o => o.SecretFile,
                    (o, v) => o.SecretFile = v,
                    "A file with the secret that all brokers of the cluster share, at least 16 characters. Without a secret (and without TLS), any host that reaches the peer port can impersonate a broker."
                ),
                Key(
                    "secretOverlap",
                    new Duration(TimeSpan.Zero, TimeSpan.FromDays(7)),
                    o => o.SecretOverlap,
                    (o, v) => o.SecretOverlap = v,
                    "How long the previous secret stays valid after `cluster.secretFile` has changed. Replace the file on every broker within this time."
                ),
            ]
        );

    private static ConfigKey<ClusterOptions>[] Timing() =>
        [
            Key(
                "heartbeat",
                new Duration(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(10)),
                o => o.Heartbeat,
                (o, v) => o.Heartbeat = v,
                "How often a broker sends heartbeats to the others, in whole steps of 50 ms."
            ),
            Key(
                "electionTimeout",
                new Duration(TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1)),
                o => o.ElectionTimeout,
                (o, v) => o.ElectionTimeout = v,
                "How long a leader may be silent before a replica campaigns, in whole steps of 50 ms; each replica waits a random time between this and twice this. At least three times `cluster.heartbeat`."
            ),
            Key(
                "preferredLeaderDelay",
                new Duration(TimeSpan.Zero, TimeSpan.FromHours(1)),
                o => o.PreferredLeaderDelay,
                (o, v) => o.PreferredLeaderDelay = v,
                "How long a broker must run without a restart or missed heartbeats before this broker returns its preferred leaderships to it, and before the balancer gives it replicas. For leaderships it doubles, up to 32 times its value, whenever that broker misses heartbeats again soon after the delay. ElectLeaders and reassignments do not wait for this."
            ),
        ];

    private static ListKey<ClusterOptions, SeedOptions> Seeds() =>
        new(
            "seeds",
            o => o.Seeds,
            "The brokers that form the cluster and are its first metadata voters, also as one text: `1@a:9093,2@b:9093,3@c:9093`. All of them must be reachable to form a new cluster. Afterwards, a new broker needs only one reachable seed to discover the cluster. A broker that is not in the list joins their cluster.",
            new ValueKey<SeedOptions, int>(
                "id",
                new WholeNumber(0),
                o => o.Id,
                (o, v) => o.Id = v,
                "The `node.id` of that broker."
            )
            {
                IsRequired = true,
            },
            new ValueKey<SeedOptions, string>(
                "address",
                AddressTypes.HostAndPort,
                o => o.Address,
                (o, v) => o.Address = v,
                "`host:port` of its `cluster.listener`."
            )
            {
                IsRequired = true,
            }
        )
        {
            ReadText = SeedText.Read,
            ItemForm = "a seed such as { id: 1, address: node1:9093 }",
        };

    private static bool IsClusterId(string text) => Primitives.KafkaUuid.TryParse(text, out _);
}
