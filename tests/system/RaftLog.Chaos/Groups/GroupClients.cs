using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>Creates group members for each client library. Detects the installed libraries once.</summary>
/// <param name="bootstrap">The bootstrap addresses of all brokers.</param>
/// <param name="topic">The topic to consume.</param>
/// <param name="sessionMs">The members' session timeout.</param>
/// <param name="work">The directory for the members' logs.</param>
internal sealed class GroupClients(string bootstrap, string topic, int sessionMs, string work)
{
    private const string PythonProgram = "/usr/bin/python3";

    private int _actors;

    /// <summary>The reason that kafka-python is unavailable; null if it is available.</summary>
    internal string? WithoutPython { get; } = WhyNotPython();

    /// <summary>The reason that kafkajs is unavailable; null if it is available.</summary>
    internal string? WithoutKafkaJs { get; } =
        !Directory.Exists(Script("kafkajs/node_modules/kafkajs"))
            ? "kafkajs is not installed (npm install in tests/system/interop/kafkajs)"
        : Programs.Find("node") is null ? "there is no node"
        : null;

    internal GroupMember Confluent(GroupHistory history, string group, string strategy, string? instance = null)
    {
        List<string> command =
        [
            Programs.Self,
            ConfluentMemberHost.Mode,
            bootstrap,
            group,
            topic,
            Session(sessionMs),
            strategy,
        ];
        if (instance is not null)
            command.Add(instance);
        return Start(instance is null ? "Confluent.Kafka" : $"Confluent.Kafka {instance}", history, command);
    }

    internal GroupMember Python(GroupHistory history, string group, string assignors) =>
        Start(
            "kafka-python",
            history,
            [PythonProgram, Script("group_member.py"), bootstrap, group, topic, Session(sessionMs), assignors]
        );

    internal GroupMember KafkaJs(GroupHistory history, string group) =>
        // Not null: callers check WithoutKafkaJs first.
        Start(
            "kafkajs",
            history,
            [Programs.Find("node")!, Script("kafkajs/member.js"), bootstrap, group, topic, Session(sessionMs)]
        );

    private static string Session(int sessionMs) => sessionMs.ToString(CultureInfo.InvariantCulture);

    private static string? WhyNotPython() =>
        new ProcessCommand(PythonProgram, "-c", "import kafka").TryRun() is null
            ? null
            : "python3-kafka is not installed";

    private static string Script(string name) => Repository.PathOf($"tests/system/interop/{name}");

    private GroupMember Start(string client, GroupHistory history, IReadOnlyList<string> command)
    {
        var actor = ++_actors;
        return new GroupMember(
            actor,
            string.Create(CultureInfo.InvariantCulture, $"member {actor} ({client})"),
            history,
            command,
            Path.Combine(work, "members.log")
        );
    }
}
