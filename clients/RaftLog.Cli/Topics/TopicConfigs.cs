using RaftLog.Server.Configuration;

namespace RaftLog.Cli.Topics;

/// <summary>Topic configs as people write them: by Kafka's names, and with the units of broker.yaml where Kafka knows plain numbers only.</summary>
internal static class TopicConfigs
{
    internal const string Help = "A topic config by Kafka's name. Times and sizes may have units: retention.ms=7d, segment.bytes=64MiB.";

    internal static KeyValuePair<string, string> Parse(string text)
    {
        var (name, value) = Values.ParsePair(text);
        return new(name, KafkaConfigsKey.WithoutUnit(name, value));
    }

    /// <exception cref="CliException">A config has two values.</exception>
    internal static Dictionary<string, string> Once(Invocation run, IEnumerable<KeyValuePair<string, string>> configs)
    {
        var once = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in configs)
        {
            if (!once.TryAdd(name, value)) throw run.WrongUse($"{name} is given twice.");
        }

        return once;
    }
}
