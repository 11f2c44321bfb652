using System.CommandLine.Help;
using RaftLog.Cli.Acls;
using RaftLog.Cli.Benchmarks;
using RaftLog.Cli.Brokers;
using RaftLog.Cli.Clusters;
using RaftLog.Cli.Completion;
using RaftLog.Cli.Debugging;
using RaftLog.Cli.Explaining;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Profiles;
using RaftLog.Cli.Quotas;
using RaftLog.Cli.Topics;
using RaftLog.Cli.Traffic;
using RaftLog.Cli.Transactions;
using RaftLog.Cli.Users;

namespace RaftLog.Cli;

/// <summary>All commands and subcommands, in help order.</summary>
internal sealed class CommandTree : Command
{
    public CommandTree()
        : base("raftlog", "The command line of RaftLog. All but its brokers, explain and topic discard-corrupt work with Apache Kafka, too.")
    {
        foreach (var option in Globals.All.Concat(Connection.All.Select(static setting => setting.Option)).Append(Connection.Profile))
        {
            option.Recursive = true;
            Add(option);
        }

        Add(new HelpOption("--help", "-h") { Description = "Show what a command does, with examples." });

        Add(new Dev());
        Add(new Command("broker", "Run a broker, and look at its configuration and its files.")
        {
            new BrokerRun(),
            new Command("config", "Look at broker.yaml and the variables.") { new ConfigCheck(), new ConfigShow() },
            new Command("storage", "Look at a data directory, without changing it.") { new StorageVerify(), new StorageDump() },
            new Command("metadata", "Recover the cluster metadata after the majority of its voters is lost.") { new MetadataInspect(), new MetadataRecover() },
        });
        Add(new Command("topic", "Create, look at, change and delete topics.")
        {
            new TopicList(), new TopicCreate(), new TopicDescribe(),
            new Command("config", "Show and change the configs of a topic.") { new TopicConfigGet(), new TopicConfigSet(), new TopicConfigUnset() },
            new TopicPartitions(), new TopicTrim(), new TopicDiscardCorrupt(), new TopicCopy(), new TopicDelete(),
        });
        Add(new Produce());
        Add(new Consume());
        Add(new Command("group", "Look at consumer groups and their lag, and move them.")
        {
            new GroupList(), new GroupDescribe(), new GroupLag(), new GroupSeek(), new GroupDelete(), new GroupRemoveMember(),
        });
        Add(new ClusterCommand());
        Add(new Command("explain", "Ask the brokers why something stands, lags or is slow.") { new ExplainPartition(), new ExplainGroup(), new ExplainSlow() });
        Add(new Command("txn", "Find transactions that keep readers waiting, and abort them.") { new TxnList(), new TxnDescribe(), new TxnAbort() });
        Add(new Command("user", "Who may log in.") { new UserList(), new UserAdd(), new UserPasswd(), new UserRemove() });
        Add(new Command("acl", "Who may do what.") { new AclList(), new AclAdd(), new AclRemove() });
        Add(new Command("quota", "How much clients may take.") { new QuotaList(), new QuotaSet(), new QuotaUnset() });
        Add(new Command("bench", "Measure throughput and latency.") { new BenchProduce(), new BenchConsume(), new BenchRoundtrip() });
        Add(new Command("debug", "Find out what is wrong.") { new DebugPing(), new DebugApiVersions(), new DebugBundle() });
        Add(new Command("profile", "Keep the settings of your clusters under names.")
        {
            new ProfileList(), new ProfileAdd(), new ProfileUse(), new ProfileShow(), new ProfileRemove(),
        });
        Add(CompletionVerb.ForAllShells());
        Add(new VersionVerb());
    }

    internal GlobalOptions Globals { get; } = new();

    internal ConnectionOptions Connection { get; } = new();

    /// <summary>Returns a command's full name, such as <c>raftlog topic list</c>.</summary>
    internal static string PathOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent ? $"{PathOf(parent)} {command.Name}" : command.Name;

    /// <summary>Parses with response files disabled: an argument that starts with <c>@</c> is an offset or user text.</summary>
    internal ParseResult Read(IReadOnlyList<string> arguments) => Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
}
