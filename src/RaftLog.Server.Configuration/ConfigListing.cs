namespace RaftLog.Server.Configuration;

/// <summary>Lists the effective configuration: each key with its value and source.</summary>
internal static class ConfigListing
{
    /// <summary>Lists the keys in reference order, with passwords redacted. The source is null for a default.</summary>
    public static List<(string Key, string Value, string? Source)> Of(BrokerConfiguration configuration)
    {
        var entries = new List<(string, string, string?)>();
        foreach (var key in BrokerKeys.Root(rules: null))
            key.List(configuration.Options, key.Name, Add);
        return entries;

        void Add(string path, string value)
        {
            // Seeds given as one string have no per-item origins, so fall back to the parent key's.
            var origin = path.StartsWith("cluster.seeds.", StringComparison.Ordinal)
                ? configuration.Origins?.OriginOf(path)
                : configuration.Origins?.ExactOriginOf(path);
            var isSecret =
                origin is not null
                && (path.EndsWith(".password", StringComparison.Ordinal) || path == "tiering.secretKey");
            entries.Add(
                (
                    path,
                    isSecret ? Redaction.Hidden : Redaction.Apply(value),
                    origin?.Source == OriginKind.CommandLine ? "--set" : origin?.Text
                )
            );
        }
    }
}
