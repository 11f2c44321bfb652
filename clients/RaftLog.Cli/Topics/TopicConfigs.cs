namespace RaftLog.Cli.Topics;

/// <summary>
/// Parses topic configs. They use Kafka's names, but also accept the units of broker.yaml where Kafka takes only plain
/// numbers.
/// </summary>
internal static class TopicConfigs
{
    internal const string Help =
        "A Kafka topic config. Durations and sizes may have units: retention.ms=7d, segment.bytes=64MiB.";

    internal static KeyValuePair<string, string> Parse(string text)
    {
        var (name, value) = Values.ParsePair(text);
        return new(name, Units.ToKafkaValue(name, value));
    }

    /// <exception cref="CliException">A config is given twice.</exception>
    internal static Dictionary<string, string> RequireUnique(
        Invocation run,
        IEnumerable<KeyValuePair<string, string>> configs
    )
    {
        var unique = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in configs)
        {
            if (!unique.TryAdd(name, value))
                throw run.UsageError($"{name} is given twice.");
        }

        return unique;
    }

    /// <inheritdoc cref="RequireUnique"/>
    internal static Dictionary<string, string?> ToChanges(
        Invocation run,
        IEnumerable<KeyValuePair<string, string>> configs
    ) => RequireUnique(run, configs).ToDictionary(static config => config.Key, static string? (config) => config.Value);
}
