using System.Globalization;
using System.Numerics;

namespace RaftLog.Server.Configuration;

/// <summary>Parses, validates, formats and documents one type of configuration value.</summary>
internal abstract class ValueType<T>
{
    /// <summary>The type's description, worded to follow "is not": "a whole number".</summary>
    public abstract string Label { get; }

    /// <summary>
    /// A description of the bounds for the reference documentation, or null if there are none to document.
    /// </summary>
    public virtual string? Bounds => null;

    /// <summary>The JSON schema of the value, without its description and default.</summary>
    public abstract string JsonSchema { get; }

    public virtual bool AllowsNull => false;

    /// <summary>Parses text. On failure, <paramref name="problem"/> describes the error.</summary>
    public abstract bool TryParse(string text, out T value, out string problem);

    /// <summary>Validates a value set in code. Returns the error, or null if it is valid.</summary>
    public virtual string? ProblemWith(T value) => null;

    public abstract string Format(T value);

    protected static string InvalidValueMessage(string text, string label) => $"'{text}' is not {label}";
}

/// <summary>A whole number between two bounds, both inclusive.</summary>
internal sealed class WholeNumber(int min, int max = int.MaxValue) : ValueType<int>
{
    public override string Label =>
        max == int.MaxValue ? $"a whole number, at least {min}" : $"a whole number from {min} to {max}";

    public override string Bounds => max == int.MaxValue ? $"at least {min}" : $"{min} to {max}";

    public override string JsonSchema => SchemaOf(allowsNull: false);

    /// <summary>
    /// True if the value often contains the <c>{node.id}</c> placeholder. The JSON schema then also accepts a string.
    /// </summary>
    public bool TakesNodeId { get; init; }

    public override bool TryParse(string text, out int value, out string problem)
    {
        value = 0;
        problem = InvalidValueMessage(text, Label);
        if (!BigInteger.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            return false;

        if (number < min || number > max)
        {
            problem = OutOfRange(number);
            return false;
        }

        value = (int)number;
        return true;
    }

    public override string? ProblemWith(int value) => value < min || value > max ? OutOfRange(value) : null;

    public override string Format(int value) => value.ToString(CultureInfo.InvariantCulture);

    public string SchemaOf(bool allowsNull)
    {
        List<string> types = ["integer"];
        if (TakesNodeId)
            types.Add("string");
        if (allowsNull)
            types.Add("null");
        var type = types.Count == 1 ? "\"integer\"" : $"[{string.Join(", ", types.Select(t => $"\"{t}\""))}]";
        var bounds = max == int.MaxValue ? $"\"minimum\": {min}" : $"\"minimum\": {min}, \"maximum\": {max}";
        var pattern = TakesNodeId ? ", \"pattern\": \"^[0-9]*[{]node[.]id[}][0-9]*$\"" : "";
        return $"{{ \"type\": {type}, {bounds}{pattern} }}";
    }

    private string OutOfRange(BigInteger value) =>
        max == int.MaxValue && value < min
            ? $"must be at least {min}, is {value}"
            : $"must be between {min} and {max}, is {value}";
}

/// <summary>A size in bytes between two bounds, both inclusive.</summary>
internal sealed class Size(long min, long max) : ValueType<long>
{
    public override string Label =>
        $"a size from {Units.FormatSize(min)} to {Units.FormatSize(max)} (units: {Units.OfSizes})";

    public override string Bounds => $"{Units.FormatSize(min)} to {Units.FormatSize(max)}";

    public override string JsonSchema =>
        """{ "type": ["integer", "string"], "pattern": "^[0-9.]+ ?(B|KiB|MiB|GiB|TiB)?$" }""";

    public override bool TryParse(string text, out long value, out string problem)
    {
        problem = Units.TryParseSize(text, out value) ? ProblemWith(value) ?? "" : InvalidValueMessage(text, Label);
        return problem.Length == 0;
    }

    public override string? ProblemWith(long value) =>
        value < min || value > max
            ? $"must be between {Units.FormatSize(min)} and {Units.FormatSize(max)}, is {Units.FormatSize(value)}"
            : null;

    public override string Format(long value) => Units.FormatSize(value);
}

/// <summary>A span of time between two bounds, both inclusive, in whole milliseconds.</summary>
internal sealed class Duration(TimeSpan min, TimeSpan max) : ValueType<TimeSpan>
{
    public override string Label => $"a duration from {Format(min)} to {Format(max)} (units: {Units.OfDurations})";

    public override string Bounds => $"{Format(min)} to {Format(max)}";

    public override string JsonSchema => """{ "type": ["integer", "string"], "pattern": "^[0-9.]+ ?(ms|s|m|h|d)?$" }""";

    public override bool TryParse(string text, out TimeSpan value, out string problem)
    {
        value = TimeSpan.Zero;
        problem = InvalidValueMessage(text, Label);
        if (!Units.TryParseMilliseconds(text, out var milliseconds))
            return false;

        // Saturate values that overflow a TimeSpan, so that they are reported as out of range.
        value =
            milliseconds > (long)TimeSpan.MaxValue.TotalMilliseconds
                ? TimeSpan.MaxValue
                : TimeSpan.FromMilliseconds(milliseconds);
        problem = ProblemWith(value) ?? "";
        return problem.Length == 0;
    }

    public override string? ProblemWith(TimeSpan value) =>
        value < min || value > max ? $"must be between {Format(min)} and {Format(max)}, is {Format(value)}" : null;

    public override string Format(TimeSpan value) => Units.FormatMilliseconds((long)value.TotalMilliseconds);
}

/// <summary><c>true</c> or <c>false</c>.</summary>
internal sealed class TrueOrFalse : ValueType<bool>
{
    public override string Label => "true or false";

    public override string JsonSchema => """{ "type": "boolean" }""";

    public override bool TryParse(string text, out bool value, out string problem)
    {
        problem = InvalidValueMessage(text, Label);
        return bool.TryParse(text, out value);
    }

    public override string Format(bool value) => value ? "true" : "false";
}

/// <summary>An enum value from a fixed set of keywords.</summary>
internal sealed class OneOf<T>(params (string Word, T Value)[] choices) : ValueType<T>
    where T : struct, Enum
{
    public override string Label =>
        choices.Length == 1 ? choices[0].Word : "one of " + string.Join(", ", choices.Select(c => c.Word));

    public override string Bounds => string.Join(", ", choices.Select(c => c.Word));

    public override string JsonSchema =>
        $$"""{ "enum": [{{string.Join(", ", choices.Select(c => $"\"{c.Word}\""))}}] }""";

    /// <summary>Keywords that are recognized but rejected as unsupported in this version.</summary>
    public IReadOnlyList<string> NotSupported { get; init; } = [];

    public override bool TryParse(string text, out T value, out string problem)
    {
        foreach (var choice in choices)
        {
            if (!choice.Word.Equals(text, StringComparison.OrdinalIgnoreCase))
                continue;
            value = choice.Value;
            problem = "";
            return true;
        }

        value = default;
        problem = NotSupported.Contains(text, StringComparer.OrdinalIgnoreCase)
            ? $"'{text}' is not supported by this version; it must be {string.Join(" or ", choices.Select(c => c.Word))}"
            : $"'{text}' is not {Label}{SuggestionFor(text)}";
        return false;
    }

    public override string? ProblemWith(T value) =>
        choices.Any(c => c.Value.Equals(value)) ? null : $"'{value}' is not {Label}";

    public override string Format(T value) => choices.First(c => c.Value.Equals(value)).Word;

    private string SuggestionFor(string text) =>
        Suggestion.For(text, choices.Select(c => c.Word)) is { } near ? $"; did you mean '{near}'?" : "";
}

/// <summary>Text that must not be empty and may have to pass a check.</summary>
/// <param name="label">The description in errors: "a name", "an IP address or localhost".</param>
/// <param name="isValid">The check; null accepts all text.</param>
internal sealed class Text(string label, Func<string, bool>? isValid = null) : ValueType<string>
{
    /// <summary>True if people put credentials into such values, so that an error must not quote the value.</summary>
    public bool MayContainSecret { get; init; }

    public override string Label => label;

    public override string JsonSchema => """{ "type": "string", "minLength": 1 }""";

    public override bool TryParse(string text, out string value, out string problem)
    {
        value = text;
        problem = ProblemWith(text) ?? "";
        return problem.Length == 0;
    }

    public override string? ProblemWith(string value)
    {
        if (string.IsNullOrEmpty(value))
            return $"needs a value: {label}";
        return isValid is null || isValid(value) ? null
            : MayContainSecret ? $"is not {label}, without credentials or a query"
            : InvalidValueMessage(value, label);
    }

    public override string Format(string value) => value;
}

/// <summary>Text that may be left out.</summary>
internal sealed class OptionalText(Text inner) : ValueType<string?>
{
    public override string Label => inner.Label;

    public override string JsonSchema => """{ "type": ["string", "null"] }""";

    public override bool AllowsNull => true;

    public override bool TryParse(string text, out string? value, out string problem)
    {
        var ok = inner.TryParse(text, out var parsed, out problem);
        value = parsed;
        return ok;
    }

    public override string? ProblemWith(string? value) => value is null ? null : inner.ProblemWith(value);

    public override string Format(string? value) => value ?? "null";
}

/// <summary>A number, size or duration that may be null.</summary>
internal sealed class Optional<T>(ValueType<T> inner) : ValueType<T?>
    where T : struct
{
    public override string Label => inner.Label;

    public override string Bounds => inner.Bounds + ", or null";

    public override string JsonSchema =>
        inner is WholeNumber number
            ? number.SchemaOf(allowsNull: true)
            : inner.JsonSchema.Replace("\"string\"]", "\"string\", \"null\"]", StringComparison.Ordinal);

    public override bool AllowsNull => true;

    public override bool TryParse(string text, out T? value, out string problem)
    {
        var ok = inner.TryParse(text, out var parsed, out problem);
        value = parsed;
        return ok;
    }

    public override string? ProblemWith(T? value) => value is { } given ? inner.ProblemWith(given) : null;

    public override string Format(T? value) => value is { } given ? inner.Format(given) : "null";
}
