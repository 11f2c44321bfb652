using System.Globalization;

namespace RaftLog.TestKit.Processes;

/// <summary>A RaftLog broker, started from the published or built executable.</summary>
/// <param name="executable"><c>raftlog-broker</c>, optionally with flags or behind a wrapper such as strace.</param>
/// <param name="settings">All of its <c>--set</c> values.</param>
/// <param name="logFile">The file that the broker's output is appended to, or null.</param>
internal sealed class BrokerProcess(
    IReadOnlyList<string> executable,
    IEnumerable<string> settings,
    string? logFile = null
) : ServerProcess(CommandOf(executable, settings), "RaftLog is ready: ", logFile)
{
    /// <summary>host:port for Kafka clients.</summary>
    internal string Bootstrap => $"127.0.0.1:{KafkaPort}";

    internal int KafkaPort => int.Parse(ReadyField(this, "kafka").Split(':')[^1], CultureInfo.InvariantCulture);

    internal static ProcessCommand CommandOf(IReadOnlyList<string> executable, IEnumerable<string> settings) =>
        new([.. executable, .. settings.SelectMany(static setting => (string[])["--set", setting])]);

    /// <summary>Returns a value of a broker's ready line, such as <c>admin</c>.</summary>
    internal static string ReadyField(ServerProcess broker, string name) =>
        (broker.ReadyLine ?? throw new InvalidOperationException("The broker is not ready."))
            .Split(' ')
            .First(field => field.StartsWith($"{name}=", StringComparison.Ordinal))[(name.Length + 1)..];

    /// <summary>Starts a standalone broker and waits until it is ready.</summary>
    /// <param name="executable">See the constructor.</param>
    /// <param name="dataDir">Its data directory.</param>
    /// <param name="kafkaPort">The client port; 0 selects a free port.</param>
    /// <param name="settings">More <c>--set</c> values.</param>
    internal static async Task<BrokerProcess> StartAsync(
        IReadOnlyList<string> executable,
        string dataDir,
        int kafkaPort,
        params string[] settings
    )
    {
        var broker = new BrokerProcess(
            executable,
            [$"node.dataDir={dataDir}", $"listeners.0.port={kafkaPort}", "admin.port=0", .. settings]
        );
        await broker.WaitUntilReadyAsync();
        return broker;
    }
}
