using System.Security;
using RaftLog.Server.Configuration.DropIn;

namespace RaftLog.Server.Configuration;

/// <summary>The result of loading all configuration sources: the options and any errors.</summary>
/// <param name="Options">
/// The options. Invalid keys keep their defaults, so do not start a broker if there are errors.
/// </param>
/// <param name="Errors">
/// All errors in reading order: the file by position, then the environment, then the command line.
/// </param>
public sealed record BrokerConfiguration(BrokerOptions Options, IReadOnlyList<ConfigError> Errors)
{
    /// <summary>The file that is read from the working directory when none is named.</summary>
    public const string DefaultFileName = "broker.yaml";

    /// <summary>True if there are no errors.</summary>
    public bool IsValid => Errors.Count == 0;

    /// <summary>
    /// Tracks the source location of each key. Null if the options were not loaded from configuration sources.
    /// </summary>
    internal ConfigErrors? Origins { get; private init; }

    /// <summary>One-sentence log warnings about settings that were ignored or reinterpreted.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    private bool HasKafkaVariables { get; init; }

    /// <summary>
    /// Loads the file, the environment and the command-line settings. Later sources override earlier ones.
    /// </summary>
    /// <param name="configFile">
    /// The file to read; null for <see cref="DefaultFileName"/> when it exists in the working directory.
    /// </param>
    /// <param name="environment">
    /// The environment variables. Those starting with <c>RAFTLOG__</c> apply, and so do the <c>KAFKA_*</c> variables if
    /// <c>RAFTLOG_KAFKA_VARIABLES=true</c>.
    /// </param>
    /// <param name="settings"><c>key=value</c> from the command line.</param>
    /// <param name="rules">Validates <c>topicDefaults</c>; null accepts all names and values.</param>
    /// <remarks>
    /// Reads the configuration file and the client-facing certificates that it names. With Kafka's variables enabled,
    /// it also checks for Kafka's volumes. It writes nothing. An unreadable file is reported as an error in the result.
    /// </remarks>
    public static BrokerConfiguration Load(
        string? configFile,
        IEnumerable<KeyValuePair<string, string>> environment,
        IEnumerable<string> settings,
        IKafkaConfigRules? rules = null
    )
    {
        if (configFile is null && !File.Exists(DefaultFileName))
        {
            var defaults = Read(DefaultFileName, "");
            string[] ignored = File.Exists("broker.yml")
                ? [$"broker.yml is ignored; rename it to {DefaultFileName}, or name it with --config"]
                : [];
            return defaults with { Warnings = [.. ignored, .. defaults.Warnings] };
        }

        var fileName = configFile ?? DefaultFileName;
        try
        {
            using var file = File.OpenRead(fileName);
            return TextFile.Decode(file) is { } yaml
                ? Read(fileName, yaml)
                : Unreadable(new ConfigError(fileName, "", "is not valid UTF-8 text; save the file as UTF-8"));
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or SecurityException or ArgumentException)
        {
            var problem =
                e is FileNotFoundException or DirectoryNotFoundException ? "no such file"
                : Directory.Exists(fileName) ? "is a directory, not a file"
                : "cannot be read: " + e.Message;
            return Unreadable(new ConfigError(fileName, "", problem));
        }

        BrokerConfiguration Read(string name, string yaml) =>
            Parse(name, yaml, environment, settings, rules) is var read && read.HasKafkaVariables
                ? new KafkaVolumes().Validate(read)
                : read;

        // Still read the environment and the command line, so that all errors are reported at once.
        BrokerConfiguration Unreadable(ConfigError error) =>
            new(new BrokerOptions(), [error, .. Parse(fileName, "", environment, settings, rules).Errors]);
    }

    /// <summary>Like <see cref="Load"/>, but takes the file's text.</summary>
    /// <param name="fileName">The file name to show in errors.</param>
    /// <param name="yaml">The file's text.</param>
    /// <param name="environment">As for <see cref="Load"/>.</param>
    /// <param name="settings">As for <see cref="Load"/>.</param>
    /// <param name="rules">As for <see cref="Load"/>.</param>
    public static BrokerConfiguration Parse(
        string fileName,
        string yaml,
        IEnumerable<KeyValuePair<string, string>> environment,
        IEnumerable<string> settings,
        IKafkaConfigRules? rules = null
    )
    {
        var errors = new ConfigErrors();
        var keys = BrokerKeys.Root(rules);
        var propertyLine = PropertiesFile.FindFirstProperty(yaml);
        if (propertyLine is { } line)
            errors.Add(new ConfigOrigin(OriginKind.File, line, 1, $"{fileName}:{line}:1"), "", PropertiesFile.Problem);
        var tree = YamlReader.Read(fileName, propertyLine is null ? yaml : "", errors);
        var variables = environment.ToList();
        var kafka = KafkaVariables.Apply(variables, keys, tree, errors);
        var overrides = new Overrides(keys, tree, errors);
        overrides.ApplyEnvironment(variables);
        overrides.ApplySettings(settings);
        overrides.ReportMisspeltVariables();
        var placeholders = new VariablePlaceholders(variables, errors);
        var warnings = placeholders.Apply(tree);
        var bound = Bind(keys, tree, errors, kafka);
        return bound with
        {
            Errors = [.. bound.Errors.Select(placeholders.Explain)],
            Warnings = [.. warnings, .. bound.Warnings],
        };
    }

    /// <summary>
    /// Loads a section of an application's configuration instead of a file. The keys are the same, but
    /// case-insensitive.
    /// </summary>
    /// <param name="section">The section's path, for error messages.</param>
    /// <param name="values">
    /// The values, keyed by colon-separated paths relative to the section. An empty value means null.
    /// </param>
    /// <param name="rules">As for <see cref="Load"/>.</param>
    public static BrokerConfiguration OfSection(
        string section,
        IEnumerable<KeyValuePair<string, string>> values,
        IKafkaConfigRules? rules = null
    )
    {
        var errors = new ConfigErrors();
        var keys = BrokerKeys.Root(rules);
        var tree = YamlReader.Read(section, "", errors);
        new Overrides(keys, tree, errors).ApplySection(section, values);
        return Bind(keys, tree, errors);
    }

    private static BrokerConfiguration Bind(
        ConfigKey<BrokerOptions>[] keys,
        ConfigNode tree,
        ConfigErrors errors,
        KafkaVariables? kafka = null
    )
    {
        NodeIdPlaceholder.Fill(tree);
        var options = new BrokerOptions();
        ConfigKey<BrokerOptions>.BindAll(keys, options, tree, "", errors);
        kafka?.RaiseRequestMemory(options.Network);
        BrokerOptionsChecks.AddCrossErrors(options, errors);
        var warnings = kafka?.Validate(options) ?? [];
        return new BrokerConfiguration(options, errors.InReadingOrder())
        {
            Warnings = warnings,
            Origins = errors,
            HasKafkaVariables = kafka is not null,
        };
    }
}
