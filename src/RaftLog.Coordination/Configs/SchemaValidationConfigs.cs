namespace RaftLog.Coordination.Configs;

/// <summary>The topic configs that make the broker check the schema ids of produced records.</summary>
public static class SchemaValidationConfigs
{
    /// <summary><c>raftlog.key.schema.validation</c></summary>
    public const string Keys = "raftlog.key.schema.validation";

    /// <summary><c>raftlog.value.schema.validation</c></summary>
    public const string Values = "raftlog.value.schema.validation";

    internal static ConfigDefinition[] Definitions => [Of(Keys, "key"), Of(Values, "value")];

    /// <summary>Returns an error if one of the configs is set while an older broker could ignore it.</summary>
    internal static string? CheckLevel(IEnumerable<string> names, int formatLevel) =>
        formatLevel < ClusterFeatures.SchemasLevel
        && names.FirstOrDefault(static name => name is Keys or Values) is { } set
            ? $"{set} needs format level {ClusterFeatures.SchemasLevel}, and the cluster is at {formatLevel}. Upgrade all brokers first."
            : null;

    private static ConfigDefinition Of(string name, string part) =>
        Define.Boolean(
            name,
            false,
            $"Whether to reject a record whose {part} lacks a schema id of the subject TOPIC-{part} in the built-in schema registry. RaftLog only."
        );
}
