using System.Security;
using RaftLog.Server.Configuration.DropIn;

namespace RaftLog.Server.Configuration;

/// <summary>The result of reading all sources: the options, or everything that is wrong with them.</summary>
/// <param name="Options">The options; whatever is wrong has its default, so do not start them when there are errors.</param>
/// <param name="Errors">All errors in reading order: the file by position, then the environment, then the command line.</param>
public sealed record BrokerConfiguration(BrokerOptions Options, IReadOnlyList<ConfigError> Errors)
{
    /// <summary>The file that is read from the working directory when none is named.</summary>
    public const string DefaultFileName = "broker.yaml";

    /// <summary>True when the options can be started.</summary>
    public bool IsValid => Errors.Count == 0;

    /// <summary>Knows where each key was written; null for options that were not read.</summary>
    internal ConfigErrors? Origins { get; private init; }

    /// <summary>What was written and is not taken at its word, one sentence each, for the log.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    private bool HasKafkaVariables { get; init; }

    /// <summary>Reads the file, the environment and the settings, each over the one before.</summary>
    /// <param name="configFile">The file to read; null for <see cref="DefaultFileName"/> when it exists in the working directory.</param>
    /// <param name="environment">Variables; those that start with <c>RAFTLOG__</c> count, and Kafka's with <c>RAFTLOG_KAFKA_VARIABLES=true</c>.</param>
    /// <param name="settings"><c>key=value</c> from the command line.</param>
    /// <param name="rules">Judges <c>topicDefaults</c>; null accepts all names and values.</param>
    /// <remarks>
    /// Reads that one file, and the certificates that it names for clients. With Kafka's variables it also looks for Kafka's volumes. It changes nothing.
    /// A file that cannot be read is an error in the result.
    /// </remarks>
    public static BrokerConfiguration Load(
        string? configFile,
        IEnumerable<KeyValuePair<string, string>> environment,
        IEnumerable<string> settings,
        IKafkaConfigRules? rules = null)
    {
        if (configFile is null && !File.Exists(DefaultFileName)) return Read(DefaultFileName, "");

        var fileName = configFile ?? DefaultFileName;
        try
        {
            var yaml = TextDecoder.DecodeWithStrays(File.ReadAllBytes(fileName));
            StrayBytes.RefuseOutsideComments(yaml);
            return Read(fileName, yaml);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SecurityException or ArgumentException)
        {
            var problem = e is FileNotFoundException or DirectoryNotFoundException ? "no such file"
                : Directory.Exists(fileName) ? "is a folder; name the file in it"
                : "cannot be read: " + e.Message;
            return Unread(new ConfigError(fileName, "", problem));
        }
        catch (UnreadableTextException e)
        {
            return Unread(new ConfigError($"{fileName}:{e.Line}:{e.Column}", "", e.Message));
        }

        BrokerConfiguration Read(string name, string yaml) =>
            Parse(name, yaml, environment, settings, rules) is var read && read.HasKafkaVariables ? new KafkaVolumes().Judge(read) : read;

        // Read the environment and the command line all the same, so that all mistakes are reported at once.
        BrokerConfiguration Unread(ConfigError error) => new(new BrokerOptions(), [error, .. Parse(fileName, "", environment, settings, rules).Errors]);
    }

    /// <summary>As <see cref="Load"/>, with the file's text at hand.</summary>
    /// <param name="fileName">How errors call the file.</param>
    /// <param name="yaml">The file's text.</param>
    /// <param name="environment">As for <see cref="Load"/>.</param>
    /// <param name="settings">As for <see cref="Load"/>.</param>
    /// <param name="rules">As for <see cref="Load"/>.</param>
    public static BrokerConfiguration Parse(
        string fileName,
        string yaml,
        IEnumerable<KeyValuePair<string, string>> environment,
        IEnumerable<string> settings,
        IKafkaConfigRules? rules = null)
    {
        var errors = new ConfigErrors();
        var keys = BrokerKeys.Root(rules);
        var tree = YamlReader.Read(fileName, yaml, errors);
        var variables = environment.ToList();
        var kafka = KafkaVariables.Apply(variables, keys, tree, errors);
        var overrides = new Overrides(keys, tree, errors);
        overrides.ApplyEnvironment(variables);
        overrides.ApplySettings(settings);
        overrides.ReportMisspeltVariables();
        return Bind(keys, tree, errors, kafka);
    }

    /// <summary>Reads a section of an application's configuration instead of a file: the same keys, without regard to case.</summary>
    /// <param name="section">Where it is, for errors.</param>
    /// <param name="values">The values by their keys below the section, with colons between the names. An empty one is null.</param>
    /// <param name="rules">As for <see cref="Load"/>.</param>
    public static BrokerConfiguration OfSection(string section, IEnumerable<KeyValuePair<string, string>> values, IKafkaConfigRules? rules = null)
    {
        var errors = new ConfigErrors();
        var keys = BrokerKeys.Root(rules);
        var tree = YamlReader.Read(section, "", errors);
        new Overrides(keys, tree, errors).ApplySection(section, values);
        return Bind(keys, tree, errors);
    }

    private static BrokerConfiguration Bind(ConfigKey<BrokerOptions>[] keys, RawNode tree, ConfigErrors errors, KafkaVariables? kafka = null)
    {
        NodeIdPlaceholder.Fill(tree);
        var options = new BrokerOptions();
        ConfigKey<BrokerOptions>.BindAll(keys, options, tree, "", errors);
        BrokerOptionsChecks.AddCrossErrors(options, errors);
        var warnings = kafka?.Judge(options) ?? [];
        return new BrokerConfiguration(options, errors.InReadingOrder()) { Warnings = warnings, Origins = errors, HasKafkaVariables = kafka is not null };
    }
}
