namespace RaftLog.Chaos.CommandLine;

/// <summary>The arguments of the suites. A name means the same in every suite; only the default differs.</summary>
internal static class Flags
{
    internal static readonly Flag<string> Broker = Executable("--broker", "The broker's executable.");
    internal static readonly Flag<string> PreviousBroker = Executable(
        "--previous-broker",
        "The broker executable of the previous release."
    );
    internal static readonly Flag<string> OlderBroker = Executable(
        "--older-broker",
        "The broker executable of the release before the previous one."
    );
    internal static readonly Flag<string> Cli = Executable("--cli", "The executable of the raftlog command.");
    internal static readonly Flag<string?> CliOrPath = new Flag<string?>(
        Cli.Name,
        $"{Cli.Description} By default, raftlog in the PATH."
    )
        .Where(IsExecutable, "an existing executable")
        .Default(null);
    internal static readonly Flag<string> Store = new Flag<string>(
        "--store",
        "The object store's executable: weed, garage or azurite-blob."
    ).Default("weed");
    internal static readonly Flag<string> Page = new("--page", "The page whose commands are run.");
    internal static readonly Flag<string> Output = new("--output", "The folder to write.");

    internal static readonly Flag<int> Seed = new Flag<int>(
        "--seed",
        "Determines the faults. The default differs in each run."
    ).Default(Environment.TickCount);
    internal static readonly Flag<int> Slack = Count("--slack", "Multiplies the time limits, for a busy machine.")
        .Default(1);
    internal static readonly Flag<string> Plan = new Flag<string>("--plan", "The kinds and numbers of faults.")
        .OneOf("short", "long")
        .Default("short");
    internal static readonly Flag<int> ReplicaCount = new Flag<int>("--replicas", "The topic's replication factor.")
        .Where(static count => count is 2 or 3, "2 or 3")
        .Default(3);

    internal static readonly Flag<int> Brokers = Count("--brokers", "The number of brokers.");
    internal static readonly Flag<int> BudgetMiB = Count("--budget-mib", "Each broker's memory budget, in MiB.");
    internal static readonly Flag<int> Cuts = Count("--cuts", "The number of power cuts.");
    internal static readonly Flag<int> DataMiB = Count("--data-mib", "The amount of data to write, in MiB.");
    internal static readonly Flag<int> Faults = Count("--faults", "The number of faults.");
    internal static readonly Flag<int> GroupCount = Count("--groups", "The number of consumer groups.");
    internal static readonly Flag<int> Keys = Count("--keys", "The number of distinct keys.");
    internal static readonly Flag<int> Kills = Count("--kills", "The number of times that a broker is killed.");
    internal static readonly Flag<int> Level = Count("--format-level", "The released broker's highest format level.");
    internal static readonly Flag<int> Minutes = Count("--minutes", "The duration of the load, in minutes.");
    internal static readonly Flag<int> OutageSeconds = Count("--outage-seconds", "The duration of the outage.");
    internal static readonly Flag<int> Partitions = Count("--partitions", "The number of partitions.");
    internal static readonly Flag<int> Rate = Count("--records-per-second", "The rate of the load.");
    internal static readonly Flag<int> RecordCount = Count("--records", "The number of records.");
    internal static readonly Flag<int> Rounds = Count("--rounds", "The number of repetitions.");
    internal static readonly Flag<int> Seconds = Count("--seconds", "The duration of the load, in seconds.");

    private static Flag<int> Count(string name, string description) =>
        new Flag<int>(name, description).Where(static count => count > 0, "at least 1");

    private static Flag<string> Executable(string name, string description) =>
        new Flag<string>(name, description).Where(IsExecutable, "an existing executable");

    private static bool IsExecutable(string? path) =>
        path is null || File.Exists(path) || Programs.Find(path) is not null;
}
