using RaftLog.Cli.Acls;
using RaftLog.Cli.Backups;
using RaftLog.Cli.Benchmarks;
using RaftLog.Cli.Brokers;
using RaftLog.Cli.Clusters;
using RaftLog.Cli.Clusters.Balancing;
using RaftLog.Cli.Clusters.Maintenance;
using RaftLog.Cli.Completion;
using RaftLog.Cli.Debugging;
using RaftLog.Cli.Explaining;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Mirrors;
using RaftLog.Cli.Monitoring;
using RaftLog.Cli.Profiles;
using RaftLog.Cli.Queues;
using RaftLog.Cli.Quotas;
using RaftLog.Cli.Records;
using RaftLog.Cli.Records.Copying;
using RaftLog.Cli.Resources;
using RaftLog.Cli.Schemas;
using RaftLog.Cli.Topics;
using RaftLog.Cli.Transactions;
using RaftLog.Cli.Users;

namespace RaftLog.Cli;

/// <summary>All commands and subcommands, in help order.</summary>
internal sealed class CommandTree : CliRootCommand
{
    public CommandTree()
        : base(
            "raftlog",
            "The RaftLog command-line tool. All commands except dev, broker, explain, mirror and topic discard-corrupt also work with Apache Kafka."
        )
    {
        Add(new Dev());
        Add(Broker());
        Add(Topic());
        Add(
            new Command("partition", "Reassign a partition, or change its leader.")
            {
                new PartitionReassign(),
                new PartitionTransferLeader(),
                new PartitionElectLeader(),
            }
        );
        Add(new Produce());
        Add(new Consume());
        Add(Schema());
        Add(Group());
        Add(Queue());
        Add(Cluster());
        Add(
            new Command("mirror", "Copy topics and groups from another cluster, with the same offsets (RaftLog only).")
            {
                new MirrorStartVerb(),
                new MirrorStatus(),
                new MirrorStopVerb(),
                new MirrorPromote(),
            }
        );
        Add(new Top());
        Add(Explain());
        Add(Txn());
        Add(User());
        Add(new Command("acl", "Manage ACLs.") { new AclList(), new AclAdd(), new AclRemove(), new AclCheck() });
        Add(new Command("quota", "Manage client quotas.") { new QuotaList(), new QuotaSet(), new QuotaUnset() });
        Add(Bench());
        Add(Debug());
        Add(Profile());
        Add(CompletionVerb.ForAllShells());
        Add(new VersionVerb());
    }

    private static Command Broker() =>
        new("broker", "Run a broker, or inspect its configuration and data directory.")
        {
            new BrokerRun(),
            new Command("config", "Validate or show the configuration from broker.yaml and environment variables.")
            {
                new ConfigCheck(),
                new ConfigShow(),
            },
            new Command("storage", "Inspect a data directory (read-only).") { new StorageVerify(), new StorageDump() },
            new Command("metadata", "Recover the cluster metadata after losing a majority of the voters.")
            {
                new MetadataInspect(),
                new MetadataRecover(),
            },
        };

    private static Command Topic() =>
        new("topic", "Create, describe, alter and delete topics.")
        {
            new TopicList(),
            new TopicCreate(),
            new TopicDescribe(),
            new Command("config", "Show and change the configs of a topic.")
            {
                new TopicConfigGet(),
                new TopicConfigSet(),
                new TopicConfigUnset(),
            },
            new TopicPartitions(),
            new TopicTrim(),
            new TopicTiering(),
            new RestoreTopic(),
            new SkipLostObjects(),
            new TopicDiscardCorrupt(),
            new TopicCopy(),
            new TopicDelete(),
            // rpk has these two verbs under topic.
            new Produce { Hidden = true },
            new Consume { Hidden = true },
        };

    private static Command Schema() =>
        new("schema", "Register, check, delete and import the schemas of a schema registry.")
        {
            new SchemaList(),
            new SchemaGet(),
            new SchemaRegister(),
            new SchemaCheck(),
            new SchemaConfig(),
            new SchemaDelete(),
            new SchemaImport(),
        };

    private static Command Group() =>
        new("group", "Inspect consumer groups and their lag, and reset offsets.")
        {
            new GroupList(),
            new GroupDescribe(),
            new GroupLag(),
            new GroupSeek(),
            new GroupDelete(),
            new GroupRemoveMember(),
            new Command("config", "Show and change the configs of a group.")
            {
                new GroupConfigGet(),
                GroupConfigChange.Set(),
                GroupConfigChange.Unset(),
            },
        };

    private static Command Queue() =>
        new("queue", "Set up and inspect work queues (share groups), and send dead letters back.")
        {
            new QueueList(),
            new QueueCreate(),
            new QueueDescribe(),
            new QueueRedrive(),
        };

    private static Command Cluster() =>
        new("cluster", "Inspect the cluster, and manage brokers and replica placement.")
        {
            new ClusterStatus { Aliases = { "info" } },
            new ClusterHealth(),
            new ClusterNodes(),
            new ClusterRaft(),
            new ClusterExport(),
            new ClusterApply(),
            new Command("config", "Show and change broker configs at run time.")
            {
                new ClusterConfigGet(),
                new ClusterConfigSet(),
                new ClusterConfigUnset(),
            },
            new Command("node", "Drain or remove a broker, or make it a metadata voter.")
            {
                new NodeDrain(),
                new NodeRemove(),
                new NodePromote(),
            },
            new ClusterRestartCheck(),
            new Command("maintenance", "Prepare a broker for a restart or other planned work (RaftLog only).")
            {
                new MaintenanceEnable(),
                new MaintenanceDisable(),
                new MaintenanceStatus(),
            },
            new ClusterRebalance(),
            new Command("balancer", "Control continuous balancing (RaftLog only).")
            {
                new ShowBalancerStatus(),
                new BalancerSwitch(enables: true),
                new BalancerSwitch(enables: false),
                new BalancerExclusion(excludes: true),
                new BalancerExclusion(excludes: false),
            },
            new Command("reassignments", "List, throttle or cancel partition reassignments.")
            {
                new ReassignmentsList(),
                new ReassignmentsThrottle(),
                new ReassignmentsCancel(),
            },
            new BackUp(),
            new ListBackups(),
            new RestoreBackup(),
            new DetachBackup(),
            new Command("features", "List or upgrade cluster-wide feature levels.")
            {
                new FeaturesList(),
                new FeaturesUpgrade(),
            },
        };

    private static Command Explain() =>
        new("explain", "Diagnose a stalled partition, a lagging group or slow produce requests.")
        {
            new ExplainPartition(),
            new ExplainGroup(),
            new ExplainSlow(),
        };

    private static Command Txn() =>
        new("txn", "Find and abort transactions that block read_committed consumers.")
        {
            new TxnList(),
            new TxnDescribe(),
            new TxnAbort(),
        };

    private static Command User() =>
        new("user", "Manage SCRAM users.") { new UserList(), new UserAdd(), new UserPasswd(), new UserRemove() };

    private static Command Bench() =>
        new("bench", "Measure throughput and latency.")
        {
            new BenchProduce(),
            new BenchConsume(),
            new BenchRoundtrip(),
        };

    private static Command Debug() =>
        new("debug", "Test connectivity and collect diagnostics.")
        {
            new DebugPing(),
            new DebugApiVersions(),
            new DebugBundle(),
        };

    private static Command Profile() =>
        new("profile", "Manage named connection profiles.")
        {
            new ProfileList(),
            new ProfileAdd(),
            new ProfileUse(),
            new ProfileShow(),
            new ProfileRemove(),
        };
}
