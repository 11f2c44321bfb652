namespace RaftLog.Server.Configuration;

/// <summary>Recognizes Kafka's configuration format, for which a YAML error would be misleading.</summary>
internal static class PropertiesFile
{
    internal const string Problem =
        "this looks like Kafka's server.properties (name=value), but the file must be YAML (name: value) with RaftLog's keys; start from the sample broker.yaml, or pass the properties as KAFKA_* variables with RAFTLOG_KAFKA_VARIABLES=true";

    /// <summary>
    /// Returns the number of the first line with content if it is <c>dotted.name=value</c>, else null.
    /// </summary>
    internal static int? FindFirstProperty(string text)
    {
        var (index, line) = text.Split('\n', StringSplitOptions.TrimEntries)
            .Index()
            .FirstOrDefault(static line => line.Item is [not ('#' or '!'), ..]);
        return
            line?.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, _]
            && (name.Contains('.') || name == "listeners")
            && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_')
            ? index + 1
            : null;
    }
}
