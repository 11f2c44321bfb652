namespace RaftLog.Configs;

/// <summary>
/// Helper methods that shorten the config definitions in <see cref="TopicConfigs"/> and <see cref="BrokerConfigs"/>.
/// </summary>
internal static class Define
{
    public static ConfigDefinition Boolean(string name, bool @default, string documentation) =>
        new()
        {
            Name = name,
            Type = ConfigType.Boolean,
            Default = @default ? "true" : "false",
            Documentation = documentation,
        };

    public static ConfigDefinition Int(
        string name,
        int? @default,
        string documentation,
        long? minimum = null,
        long? maximum = null
    ) => Number(ConfigType.Int, name, @default, documentation, minimum, maximum);

    public static ConfigDefinition Short(string name, short @default, string documentation, long? minimum = null) =>
        Number(ConfigType.Short, name, @default, documentation, minimum, null);

    public static ConfigDefinition Long(
        string name,
        long? @default,
        string documentation,
        long? minimum = null,
        long? maximum = null
    ) => Number(ConfigType.Long, name, @default, documentation, minimum, maximum);

    public static ConfigDefinition Double(string name, string @default, string documentation) =>
        new()
        {
            Name = name,
            Type = ConfigType.Double,
            Default = @default,
            Documentation = documentation,
        };

    public static ConfigDefinition Text(string name, string? @default, string documentation, params string[] allowed) =>
        new()
        {
            Name = name,
            Type = ConfigType.String,
            Default = @default,
            Documentation = documentation,
            Allowed = [.. allowed],
        };

    public static ConfigDefinition List(string name, string? @default, string documentation, params string[] allowed) =>
        new()
        {
            Name = name,
            Type = ConfigType.List,
            Default = @default,
            Documentation = documentation,
            Allowed = [.. allowed],
        };

    /// <summary>Returns a copy with the given broker synonyms, most specific first.</summary>
    public static ConfigDefinition From(this ConfigDefinition definition, params ConfigSynonym[] synonyms) =>
        definition with
        {
            Synonyms = [.. synonyms],
        };

    /// <summary>Returns a copy with one broker synonym in the same unit.</summary>
    public static ConfigDefinition From(this ConfigDefinition definition, string synonym) =>
        From(definition, new ConfigSynonym(synonym));

    /// <summary>
    /// Returns a copy of the definition that can be altered at run time. A value set at run time must be at least
    /// <paramref name="minimum"/>.
    /// </summary>
    public static ConfigDefinition Dynamic(this ConfigDefinition definition, long? minimum = null) =>
        definition with
        {
            IsDynamic = true,
            DynamicMinimum = minimum,
        };

    /// <summary>
    /// Returns a copy that cannot be set below a format level, because earlier releases do not know it.
    /// </summary>
    public static ConfigDefinition Since(this ConfigDefinition definition, int formatLevel) =>
        definition with
        {
            FormatLevel = formatLevel,
        };

    /// <summary>
    /// Returns a copy with a validation rule, which returns an error message for a trimmed value, or null.
    /// </summary>
    public static ConfigDefinition With(this ConfigDefinition definition, Func<string, string?> rule) =>
        definition with
        {
            Rule = rule,
        };

    /// <summary>
    /// Defines the broker config that supplies a topic config's default: the same type, bounds and rule under another
    /// name.
    /// </summary>
    public static ConfigDefinition BrokerDefaultOf(ConfigDefinition topicConfig, string brokerName) =>
        topicConfig with
        {
            Name = brokerName,
            Synonyms = [.. topicConfig.Synonyms.Where(synonym => synonym.BrokerName != brokerName)],
            IsDynamic = true,
            Documentation =
                $"The default of {topicConfig.Name} for topics that do not set it. {topicConfig.Documentation}",
        };

    private static ConfigDefinition Number(
        ConfigType type,
        string name,
        long? @default,
        string documentation,
        long? minimum,
        long? maximum
    ) =>
        new()
        {
            Name = name,
            Type = type,
            Default = @default?.ToString(System.Globalization.CultureInfo.InvariantCulture),
            Documentation = documentation,
            Minimum = minimum,
            Maximum = maximum,
        };
}
