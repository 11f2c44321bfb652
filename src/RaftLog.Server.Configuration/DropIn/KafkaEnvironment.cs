namespace RaftLog.Server.Configuration.DropIn;

/// <summary>Indexes the <c>KAFKA_*</c> variables by broker config name, and tracks which remain unused.</summary>
internal sealed class KafkaEnvironment
{
    private const string Prefix = "KAFKA_";
    private const string BitnamiPrefix = "KAFKA_CFG_";

    /// <summary>The one variable that Apache's and Confluent's images read without the prefix.</summary>
    private const string ClusterId = "CLUSTER_ID";

    private readonly Dictionary<string, KafkaVariable> _byConfig = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unused = new(StringComparer.Ordinal);

    /// <summary>
    /// Ignores empty variables, because compose files expand an unset <c>${NAME}</c> to an empty string. If a config is
    /// set as both <c>KAFKA_*</c> and Bitnami's <c>KAFKA_CFG_*</c>, the Bitnami variable wins.
    /// </summary>
    internal KafkaEnvironment(IEnumerable<KeyValuePair<string, string>> variables)
    {
        var ours = variables
            .Where(static v =>
                (v.Key.StartsWith(Prefix, StringComparison.Ordinal) || v.Key == ClusterId)
                && !string.IsNullOrWhiteSpace(v.Value)
            )
            .OrderBy(static v => v.Key.StartsWith(BitnamiPrefix, StringComparison.Ordinal))
            .ThenBy(static v => v.Key, StringComparer.Ordinal);
        foreach (var (name, value) in ours)
        {
            _unused.Add(name);
            _byConfig[ConfigOf(name)] = new KafkaVariable(
                new ConfigOrigin(OriginKind.KafkaVariables, _unused.Count, 0, name),
                value.Trim()
            );
        }
    }

    /// <summary>The names of the variables that have no effect.</summary>
    internal IReadOnlyCollection<string> Unused => _unused;

    /// <summary>The variables that have no effect, by the names of their configs.</summary>
    internal IEnumerable<KeyValuePair<string, KafkaVariable>> UnusedByConfig =>
        _byConfig.Where(pair => _unused.Contains(pair.Value.Origin.Text));

    /// <summary>Returns the variable of the first of these configs that is set, without marking it as used.</summary>
    internal KafkaVariable? Find(params string[] configs) =>
        configs.Select(config => _byConfig.GetValueOrDefault(config)).FirstOrDefault(static v => v is not null);

    /// <summary>Like <see cref="Find"/>, but marks the variable as used.</summary>
    internal KafkaVariable? Take(params string[] configs)
    {
        var variable = Find(configs);
        if (variable is not null)
            _unused.Remove(variable.Origin.Text);
        return variable;
    }

    /// <summary>Leaves a config's variable among the unused variables, whatever would take it.</summary>
    internal void Ignore(string config) => _byConfig.Remove(config);

    /// <summary>
    /// Normalizes a name to lowercase with dots, because variable names use underscores for dots, dashes and
    /// underscores alike.
    /// </summary>
    internal static string Normalize(string name) =>
        string.Join('.', name.ToLowerInvariant().Split(['_', '-'], StringSplitOptions.RemoveEmptyEntries));

    private static string ConfigOf(string name) =>
        Normalize(
            name == ClusterId
                ? name
                : name[(name.StartsWith(BitnamiPrefix, StringComparison.Ordinal) ? BitnamiPrefix : Prefix).Length..]
        );
}
