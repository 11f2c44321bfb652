namespace RaftLog.Server.Configuration;

/// <summary>What a configuration amounts to: each key with its value, and where that was written.</summary>
internal static class ConfigListing
{
    private const string Hidden = "(hidden)";

    /// <summary>In the order of the reference. The source is null for a default, and no value is a secret.</summary>
    public static List<(string Key, string Value, string? Source)> Of(BrokerConfiguration configuration)
    {
        var entries = new List<(string, string, string?)>();
        foreach (var key in BrokerKeys.Root(rules: null)) key.List(configuration.Options, key.Name, Add);
        return entries;

        void Add(string path, string value)
        {
            // Seeds may be written as one text, and have no keys of their own then.
            var origin = path.StartsWith("cluster.seeds.", StringComparison.Ordinal) ? configuration.Origins?.OriginOf(path) : configuration.Origins?.ExactOriginOf(path);
            var isSecret = origin is not null && path.EndsWith(".password", StringComparison.Ordinal);
            entries.Add((path, isSecret ? Hidden : value, origin?.Source == ConfigSource.CommandLine ? "--set" : origin?.Text));
        }
    }
}
