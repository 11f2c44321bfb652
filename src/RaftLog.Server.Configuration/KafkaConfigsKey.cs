using RaftLog.Configs;

namespace RaftLog.Server.Configuration;

/// <summary>A section of Kafka's config names with their values, such as <c>topicDefaults</c>.</summary>
/// <remarks>
/// <see cref="IKafkaConfigRules"/> validates names and values. Binding converts values with units to Kafka's plain
/// numbers. Values that code sets keep their units until <c>EffectiveBrokerConfigs</c> reads them.
/// </remarks>
/// <param name="name">The section name.</param>
/// <param name="kind">The term for the section's configs in messages, such as <c>topic config</c>.</param>
/// <param name="get">Returns the dictionary that receives the values.</param>
/// <param name="namesOf">Returns the allowed config names.</param>
/// <param name="rules">Validates names and values; null accepts all.</param>
/// <param name="doc">The description in the reference.</param>
internal sealed class KafkaConfigsKey(
    string name,
    string kind,
    Func<BrokerOptions, Dictionary<string, string>> get,
    Func<IKafkaConfigRules, IReadOnlyCollection<string>> namesOf,
    IKafkaConfigRules? rules,
    string doc
) : ConfigKey<BrokerOptions>(name, doc)
{
    /// <summary>The allowed config names; empty if validation is disabled.</summary>
    internal IReadOnlyCollection<string> ConfigNames => rules is null ? [] : namesOf(rules);

    public override KeyShape Shape => KeyShape.KafkaConfigs;

    public override void Bind(BrokerOptions owner, ConfigNode node, string path, ConfigErrors errors)
    {
        if (node.Kind == RawKind.Null)
            return;
        if (node.Kind != RawKind.Mapping)
        {
            errors.Add(node.Origin, path, $"expected a section of keys, found {node.Kind.Describe()}");
            return;
        }

        foreach (var (config, child) in node.Children)
        {
            var childPath = Join(path, config);
            errors.SetOrigin(childPath, child.Origin);
            switch (child.Kind)
            {
                case RawKind.Null:
                    get(owner).Remove(config);
                    break;
                case RawKind.Scalar:
                    BindConfig(owner, config, child, childPath, errors);
                    break;
                case RawKind.List:
                    errors.Add(child.Origin, childPath, "expected a value, found a list; join its items with commas");
                    break;
                default:
                    errors.Add(
                        child.Origin,
                        childPath,
                        $"expected a value, found {child.Kind.Describe()}; write the name with its dots, as Kafka does"
                    );
                    break;
            }
        }
    }

    public override void Check(BrokerOptions owner, string path, ConfigErrors errors)
    {
        foreach (var (config, value) in get(owner))
        {
            if (ProblemWith(config, Units.WithoutUnit(config, value)) is { } problem)
                errors.Add(Join(path, config), problem);
        }
    }

    public override void Describe(BrokerOptions owner, string path, Action<KeyDescription> visit) =>
        visit(new KeyDescription(path, Shape, "", "", Doc, ""));

    public override void List(BrokerOptions owner, string path, Action<string, string> visit)
    {
        foreach (var (config, value) in get(owner))
            visit(Join(path, config), value);
    }

    private void BindConfig(BrokerOptions owner, string config, ConfigNode child, string path, ConfigErrors errors)
    {
        var value = Units.WithoutUnit(config, child.Text);
        if (ProblemWith(config, value) is { } problem)
            errors.Add(child.Origin, path, problem);
        else
            get(owner)[config] = value;
    }

    private string? ProblemWith(string config, string value)
    {
        if (rules is null)
            return null;
        if (namesOf(rules).Contains(config))
            return rules.ProblemWith(config, value);
        if (SectionOf(config, rules) is { } other)
            return $"is not a {kind}; it belongs under '{other}'";
        if (TopicFormOf(config, value) is { } replacement)
            return $"is Kafka's name for a topic default; write '{replacement}' under 'topicDefaults'";
        var near = Suggestion.For(config, namesOf(rules))
            ?? namesOf(rules).FirstOrDefault(each => each.EndsWith($".{config}", StringComparison.Ordinal));
        return $"unknown {kind}" + (near is null ? "" : $"; did you mean '{near}'?");
    }

    /// <summary>
    /// Translates one of Kafka's broker configs, such as <c>log.retention.hours</c>; null for others.
    /// </summary>
    internal static string? TopicFormOf(string config, string value) =>
        (
            from definition in TopicConfigs.Registry.Definitions
            from synonym in definition.Synonyms
            where synonym.BrokerName == config
            let unit = synonym.Multiplier == 1 || value.StartsWith('-')
                ? ""
                : Units.FormatMilliseconds(synonym.Multiplier)[1..]
            select $"{definition.Name}: {value}{unit}"
        ).FirstOrDefault();

    /// <summary>Returns the section that a config belongs in, for the error about a misplaced config.</summary>
    private static string? SectionOf(string config, IKafkaConfigRules rules) =>
        rules.TopicNames.Contains(config) ? "topicDefaults"
        : rules.GroupNames.Contains(config) ? "groups"
        : rules.TransactionNames.Contains(config) ? "transactions"
        : null;
}
