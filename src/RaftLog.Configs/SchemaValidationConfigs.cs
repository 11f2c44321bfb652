namespace RaftLog.Configs;

/// <summary>The topic configs that make the broker check the schema ids of produced records.</summary>
public static class SchemaValidationConfigs
{
    /// <summary><c>raftlog.key.schema.validation</c></summary>
    public const string Keys = "raftlog.key.schema.validation";

    /// <summary><c>raftlog.value.schema.validation</c></summary>
    public const string Values = "raftlog.value.schema.validation";

    internal static ConfigDefinition[] Definitions => [Of(Keys, "key"), Of(Values, "value")];

    private static ConfigDefinition Of(string name, string part) =>
        Define.Boolean(
            name,
            false,
            $"Whether to reject a record whose {part} lacks a schema id of the subject TOPIC-{part} in the built-in schema registry. RaftLog only."
        );
}
