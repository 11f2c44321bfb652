using System.Collections.Immutable;
using System.Globalization;

namespace RaftLog.Configs;

/// <summary>
/// Defines a config: Kafka name, type, default, bounds and synonyms. Validation errors use Kafka's wording, because
/// tools match on it.
/// </summary>
public sealed record ConfigDefinition
{
    /// <summary>The name clients use, such as <c>retention.ms</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The value's type.</summary>
    public required ConfigType Type { get; init; }

    /// <summary>The default value; null if there is none.</summary>
    public string? Default { get; init; }

    /// <summary>The description shown by DescribeConfigs and the console.</summary>
    public required string Documentation { get; init; }

    /// <summary>The smallest legal number (inclusive).</summary>
    public long? Minimum { get; init; }

    /// <summary>
    /// The smallest number that AlterConfigs may set (inclusive); null if it is the same as the minimum for
    /// broker.yaml.
    /// </summary>
    internal long? DynamicMinimum { get; init; }

    /// <summary>The largest legal number (inclusive).</summary>
    public long? Maximum { get; init; }

    /// <summary>The allowed values, or list elements; empty if any value is allowed.</summary>
    public ImmutableArray<string> Allowed { get; init; } = [];

    /// <summary>
    /// The broker configs to fall back to, most specific first. For a topic config, they supply the default value. For
    /// a broker config, they are the same setting in coarser units, such as hours.
    /// </summary>
    public ImmutableArray<ConfigSynonym> Synonyms { get; init; } = [];

    /// <summary>True if AlterConfigs may set the config at run time. Topic configs are always dynamic.</summary>
    public bool IsDynamic { get; init; }

    /// <summary>The first format level at which the config may be set.</summary>
    public int FormatLevel { get; init; } = ClusterFeatures.FormatLevelMin;

    /// <summary>True when its value is never reported.</summary>
    public bool IsSensitive => Type == ConfigType.Password;

    /// <summary>
    /// Additional validation beyond type and bounds. Returns an error message for the trimmed value, or null.
    /// </summary>
    internal Func<string, string?>? Rule { get; init; }

    /// <summary>
    /// Validates <paramref name="value"/>. Returns Kafka's error message, or null if the value is valid.
    /// </summary>
    public string? Check(string value)
    {
        var trimmed = value.Trim();
        return Type switch
        {
            ConfigType.Boolean => bool.TryParse(trimmed, out _)
                ? CheckRule(trimmed)
                : InvalidValueMessage(value, "Expected value to be either true or false"),
            ConfigType.Int => CheckInteger(value, int.MinValue, int.MaxValue, "INT"),
            ConfigType.Short => CheckInteger(value, short.MinValue, short.MaxValue, "SHORT"),
            ConfigType.Long => CheckInteger(value, long.MinValue, long.MaxValue, "LONG"),
            ConfigType.Double => CheckDouble(value),
            ConfigType.List => CheckList(trimmed),
            _ => Allowed.IsEmpty || Allowed.Contains(trimmed, StringComparer.Ordinal)
                ? CheckRule(trimmed)
                : InvalidValueMessage(trimmed, OneOf()),
        };
    }

    /// <summary>As <see cref="Check"/>, for a value that is to be set at run time.</summary>
    internal string? CheckDynamic(string value) =>
        Check(value)
        ?? (
            IsBelowDynamicMinimum(value)
                ? InvalidValueMessage(value.Trim(), $"Value must be at least {DynamicMinimum}")
                : null
        );

    /// <summary>
    /// True if the value is below <c>DynamicMinimum</c>. An earlier release may have accepted and stored such a value.
    /// </summary>
    internal bool IsBelowDynamicMinimum(string value) =>
        DynamicMinimum is { } minimum
        && long.TryParse(value.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        && number < minimum;

    /// <summary>Splits a list value into trimmed elements. An empty string has no elements.</summary>
    public static ImmutableArray<string> Elements(string list)
    {
        var trimmed = list.Trim();
        return trimmed.Length == 0 ? [] : [.. trimmed.Split(',', StringSplitOptions.TrimEntries)];
    }

    private string? CheckInteger(string value, long typeMinimum, long typeMaximum, string typeName)
    {
        var trimmed = value.Trim();
        const NumberStyles Style = NumberStyles.AllowLeadingSign;
        if (
            !long.TryParse(trimmed, Style, CultureInfo.InvariantCulture, out var number)
            || number < typeMinimum
            || number > typeMaximum
        )
        {
            return InvalidValueMessage(value, $"Not a number of type {typeName}");
        }

        if (number < Minimum)
            return InvalidValueMessage(trimmed, $"Value must be at least {Minimum}");
        if (number > Maximum)
            return InvalidValueMessage(trimmed, $"Value must be no more than {Maximum}");
        return CheckRule(trimmed);
    }

    private string? CheckDouble(string value)
    {
        var trimmed = value.Trim();
        if (
            !double.TryParse(trimmed, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            || double.IsNaN(number)
        )
        {
            return InvalidValueMessage(value, "Not a number of type DOUBLE");
        }

        var shown = number.ToString("0.0################", CultureInfo.InvariantCulture);
        if (number < Minimum)
            return InvalidValueMessage(shown, $"Value must be at least {Minimum}");
        if (number > Maximum)
            return InvalidValueMessage(shown, $"Value must be no more than {Maximum}");
        return CheckRule(trimmed);
    }

    private string? CheckList(string trimmed)
    {
        foreach (var element in Elements(trimmed))
        {
            if (element.Length == 0)
                return $"Configuration '{Name}' values must not be empty.";
            if (!Allowed.IsEmpty && !Allowed.Contains(element, StringComparer.Ordinal))
                return InvalidValueMessage(element, OneOf());
        }

        return CheckRule(trimmed);
    }

    private string? CheckRule(string trimmed)
    {
        var wrong = Rule?.Invoke(trimmed);
        return wrong is null
            ? null
            : InvalidValueMessage(
                Type == ConfigType.List ? $"[{string.Join(", ", Elements(trimmed))}]" : trimmed,
                wrong
            );
    }

    private string OneOf() => $"String must be one of: {string.Join(", ", Allowed)}";

    private string InvalidValueMessage(string value, string reason) =>
        $"Invalid value {value} for configuration {Name}: {reason}";
}
