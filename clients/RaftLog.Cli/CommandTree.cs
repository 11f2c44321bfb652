using RaftLog.Cli.Acls;
using RaftLog.Cli.Backups;
using RaftLog.Cli.Benchmarks;
using RaftLog.Cli.Brokers;
using RaftLog.Cli.Clusters;
using RaftLog.Cli.Completion;
using RaftLog.Cli.Debugging;
using RaftLog.Cli.Explaining;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Monitoring;
using RaftLog.Cli.Profiles;
using RaftLog.Cli.Queues;
using RaftLog.Cli.Quotas;
using RaftLog.Cli.Records;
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
            "The RaftLog command-line tool. All commands except dev, broker, explain and topic discard-corrupt also work with Apache Kafka."
        )
    {
        Add(new Dev());
        Add(
            new Command("broker", "Run a broker, or inspect its configuration and data directory.")
            {
                new BrokerRun(),
                new Command("config", "Validate or show the configuration from broker.yaml and environment variables.")
                {
                    new ConfigCheck(),
                    new ConfigShow(),
                },
                new Command("storage", "Inspect a data directory (read-only).")
                {
                    new StorageVerify(),
                    new StorageDump(),
                },
                new Command("metadata", "Recover the cluster metadata after losing a majority of the voters.")
                {
                    new MetadataInspect(),
                    new MetadataRecover(),
                },
            }
        );
        Add(
            new Command("topic", "Create, describe, alter and delete topics.")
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
            }
        );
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
        Add(new SchemaCommand());
        Add(
            new Command("group", "Inspect consumer groups and their lag, and reset offsets.")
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
            }
        );
        Add(
            new Command("queue", "Set up and inspect work queues (share groups), and send dead letters back.")
            {
                new QueueList(),
                new QueueCreate(),
                new QueueDescribe(),
                new QueueRedrive(),
            }
        );
        Add(new ClusterCommand());
        Add(new Top());
        Add(
            new Command("explain", "Diagnose a stalled partition, a lagging group or slow produce requests.")
            {
                new ExplainPartition(),
                new ExplainGroup(),
                new ExplainSlow(),
            }
        );
        Add(
            new Command("txn", "Find and abort transactions that block read_committed consumers.")
            {
                new TxnList(),
                new TxnDescribe(),
                new TxnAbort(),
            }
        );
        Add(
            new Command("user", "Manage SCRAM users.")
            {
                new UserList(),
                new UserAdd(),
                new UserPasswd(),
                new UserRemove(),
            }
        );
        Add(new Command("acl", "Manage ACLs.") { new AclList(), new AclAdd(), new AclRemove() });
        Add(new Command("quota", "Manage client quotas.") { new QuotaList(), new QuotaSet(), new QuotaUnset() });
        Add(
            new Command("bench", "Measure throughput and latency.")
            {
                new BenchProduce(),
                new BenchConsume(),
                new BenchRoundtrip(),
            }
        );
        Add(
            new Command("debug", "Test connectivity and collect diagnostics.")
            {
                new DebugPing(),
                new DebugApiVersions(),
                new DebugBundle(),
            }
        );
        Add(
            new Command("profile", "Manage named connection profiles.")
            {
                new ProfileList(),
                new ProfileAdd(),
                new ProfileUse(),
                new ProfileShow(),
                new ProfileRemove(),
            }
        );
        Add(CompletionVerb.ForAllShells());
        Add(new VersionVerb());
    }
}
