namespace RaftLog.Exchange.Transactions;

/// <summary>
/// A client's program that prints each record of a topic as a <see cref="Line"/>, from the beginning until it is
/// killed.
/// </summary>
/// <param name="Name">The client's name.</param>
/// <param name="Lacks">The reason that the client is unavailable on this machine; null if it is available.</param>
/// <param name="Command">The command line without its last argument, the topic.</param>
internal sealed record Follower(string Name, string? Lacks, params string[] Command)
{
    private const string SystemPython = "/usr/bin/python3";

    /// <summary>True when it reads with <c>read_committed</c>.</summary>
    internal bool KnowsTransactions { get; private init; } = true;

    internal bool NeedsKafka { get; private init; }

    internal static List<Follower> All(string bootstrap, string scripts)
    {
        var python = Environment.GetEnvironmentVariable("RAFTLOG_PYTHON") is { Length: > 0 } named
            ? named
            : SystemPython;
        var isNew = Tool.Succeeds(python, "-c", "import kafka; kafka.KafkaConsumer.DEFAULT_CONFIG['isolation_level']");
        var hasAny = Tool.Succeeds(SystemPython, "-c", "import kafka");
        var script = Path.Combine(scripts, "follow.py");
        var console = Tool.OfKafka(
            "consumer.ConsoleConsumer",
            bootstrap,
            "--isolation-level",
            "read_committed",
            "--partition",
            "0",
            "--offset",
            "earliest",
            "--formatter-property",
            "print.offset=true",
            "--formatter-property",
            "print.key=true",
            "--formatter-property",
            "null.literal=NULL",
            "--topic"
        );
        return
        [
            new("Confluent.Kafka", null, Programs.Self, ConfluentFollower.Mode, bootstrap),
            new(
                "kafkajs",
                Tool.LacksKafkaJs(scripts),
                "node",
                Path.Combine(scripts, "kafkajs", "follow.js"),
                bootstrap
            ),
            new(
                "kafka-python",
                isNew ? null : "read_committed needs version 2.2 or newer; RAFTLOG_PYTHON names a Python that has it",
                python,
                script,
                bootstrap
            ),
            new(
                "the system's kafka-python",
                hasAny ? null : "python3-kafka is not installed",
                SystemPython,
                script,
                bootstrap
            )
            {
                KnowsTransactions = false,
            },
            new(
                "kcat",
                Programs.Find("kcat") is null ? "kcat is not installed" : null,
                "kcat",
                "-b",
                bootstrap,
                "-CquZ",
                "-o",
                "beginning",
                "-f",
                @"Offset:%o\t%k\t%s\n",
                "-t"
            ),
            new("the console consumer", Tool.LacksKafka, console) { NeedsKafka = true },
        ];
    }
}
