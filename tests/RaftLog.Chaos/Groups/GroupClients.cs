using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>Makes members of each client there is; which of them a machine has is found out once.</summary>
/// <param name="bootstrap">All brokers.</param>
/// <param name="topic">What they read.</param>
/// <param name="sessionMs">Their session timeout.</param>
/// <param name="work">Where their logs go.</param>
internal sealed class GroupClients(string bootstrap, string topic, int sessionMs, string work)
{
    private const string PythonProgram = "/usr/bin/python3";

    private readonly string? _interop = FindInterop();
    private int _actors;

    /// <summary>Why there are no members of kafka-python; null when there are.</summary>
    internal string? WithoutPython { get; } = WhyNotPython();

    /// <summary>Why there are no members of kafkajs; null when there are.</summary>
    internal string? WithoutKafkaJs =>
        _interop is null || !Directory.Exists(Path.Combine(_interop, "kafkajs", "node_modules", "kafkajs"))
            ? "kafkajs is not installed (npm install in tests/interop/kafkajs)"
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
        // WithoutKafkaJs
        Start(
            "kafkajs",
            history,
            [Programs.Find("node")!, Script("kafkajs/member.js"), bootstrap, group, topic, Session(sessionMs)]
        );

    private static string Session(int sessionMs) => sessionMs.ToString(CultureInfo.InvariantCulture);

    /// <summary>The scripts lie beside this program's source; it is run from where it was built.</summary>
    private static string? FindInterop()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            var interop = Path.Combine(folder.FullName, "tests", "interop");
            if (File.Exists(Path.Combine(interop, "group_member.py")))
                return interop;
        }

        return null;
    }

    private static string? WhyNotPython()
    {
        if (FindInterop() is null)
            return "tests/interop is not there";
        if (!File.Exists(PythonProgram))
            return "there is no " + PythonProgram;
        using var tried = System.Diagnostics.Process.Start(
            new System.Diagnostics.ProcessStartInfo(PythonProgram, ["-c", "import kafka"])
            {
                RedirectStandardError = true,
            }
        );
        tried?.WaitForExit();
        return tried?.ExitCode == 0 ? null : "python3-kafka is not installed";
    }

    private string Script(string name) =>
        Path.Combine(_interop ?? throw new InvalidOperationException("tests/interop is not there."), name);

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
