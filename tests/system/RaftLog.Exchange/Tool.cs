namespace RaftLog.Exchange;

/// <summary>Runs the command-line clients.</summary>
internal static class Tool
{
    /// <summary>The timeout for one program.</summary>
    internal static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the reason that kafkajs is unavailable to the scripts in a directory; null if it is available.
    /// </summary>
    internal static string? LacksKafkaJs(string scripts) =>
        Directory.Exists(Path.Combine(scripts, "kafkajs", "node_modules", "kafkajs"))
            ? null
            : "not installed (npm install in tests/system/interop/kafkajs)";

    /// <summary>The reason that Kafka's tools are unavailable; null if they are available.</summary>
    internal static string? LacksKafka => KafkaInstallation.Default is null ? KafkaInstallation.SkipReason : null;

    /// <summary>Returns false if the program fails or is not installed.</summary>
    internal static bool Succeeds(params string[] command) => new ProcessCommand(command).TryRun() is null;

    /// <summary>Returns the command line of one of Kafka's tools; empty if they are unavailable.</summary>
    internal static string[] OfKafka(string tool, string bootstrap, params string[] arguments) =>
        [.. KafkaInstallation.Default?.Tool(tool, bootstrap, [.. Login.ToolArguments, .. arguments]).Words ?? []];

    /// <summary>Runs a program that must succeed, and returns its stdout.</summary>
    internal static async Task<byte[]> RunAsync(IReadOnlyList<string> command, string input = "") =>
        (await new ProcessCommand(command).RunAsync(TimeMax, input)).EnsureSuccess().OutputBytes;
}
