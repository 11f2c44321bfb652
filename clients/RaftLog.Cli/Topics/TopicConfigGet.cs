using System.Globalization;
using System.Text.Json;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic config get</c></summary>
internal sealed class TopicConfigGet : Verb
{
    /// <summary>Larger values are shown without a unit: Kafka uses the maximum long for "never".</summary>
    private const long MillisecondsMax = 100L * 365 * 86_400_000;

    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");
    private readonly Argument<string[]> _names = Values.NamesArgument(
        "name",
        "The config names. Default: the configs that this topic overrides.",
        isOptional: true
    );
    private readonly Option<bool> _all = new("--all")
    {
        Description = "Include configs inherited from the cluster defaults.",
    };

    public TopicConfigGet()
        : base(
            "get",
            "Show a topic's configs and the source of each value.",
            "raftlog topic config get orders retention.ms",
            "raftlog topic config get orders --all"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_names);
        Add(_all);
    }

    internal static IEnumerable<Row> RowsOf(IEnumerable<KeyValuePair<string, ConfigValue>> configs) =>
        configs
            .OrderBy(static config => config.Key, StringComparer.Ordinal)
            .Select(static config => RowOf(config.Key, config.Value));

    internal static Row RowOf(string name, ConfigValue config) =>
        new()
        {
            { "name", name },
            { "value", CellOf(name, config) },
            { "source", JsonNamingPolicy.KebabCaseLower.ConvertName(config.Source.ToString()) },
        };

    /// <exception cref="CliException">The topic has no such config.</exception>
    internal static ConfigValue Find(IReadOnlyDictionary<string, ConfigValue> configs, string topic, string name) =>
        configs.TryGetValue(name, out var value)
            ? value
            : throw new CliException(
                ExitCode.NotFound,
                $"Topic {topic} has no config {name}.",
                Spelling.Closest(name, configs.Keys) is { } near
                    ? $"Did you mean {near}?"
                    : "The broker returned no config with that name.",
                $"raftlog topic config get {topic} --all"
            );

    internal override async Task RunAsync(Invocation run)
    {
        var topic = run.Get(_topic);
        var configs = await (await run.ConnectAdminAsync()).DescribeTopicConfigAsync(topic, run.Token);
        var chosen = run.Get(_names) is { Length: > 0 } names
            ? names.Distinct().Select(name => KeyValuePair.Create(name, Find(configs, topic, name)))
            : configs.Where(config => config.Value.IsOverridden || run.Get(_all));
        run.Output.List(
            "TopicConfigList",
            RowsOf(chosen),
            $"Topic {topic} has no config overrides. To see the defaults, add --all."
        );
    }

    private static Cell CellOf(string name, ConfigValue config)
    {
        Cell cell = config.Value;
        if (config.IsSensitive)
            return cell.WithText("(hidden)");
        if (
            !long.TryParse(config.Value, CultureInfo.InvariantCulture, out var number)
            || number < 1024
            || number > MillisecondsMax
        )
            return cell;
        return name.EndsWith(".ms", StringComparison.Ordinal)
                ? cell.WithText($"{number} ({DisplayFormat.Duration(TimeSpan.FromMilliseconds(number))})")
            : name.EndsWith(".bytes", StringComparison.Ordinal)
                ? cell.WithText($"{number} ({DisplayFormat.Bytes(number)})")
            : cell;
    }
}
