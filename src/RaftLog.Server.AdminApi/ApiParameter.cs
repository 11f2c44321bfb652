using System.Globalization;
using System.Text.Json;

namespace RaftLog.Server.AdminApi;

/// <summary>Defines a query parameter, for request validation and the OpenAPI document.</summary>
internal sealed record ApiParameter(string Name, string Description)
{
    internal string? Default { get; init; }

    /// <summary>The bounds of an integer, both inclusive; null for text.</summary>
    internal (long Min, long Max)? Range { get; init; }

    /// <summary>The allowed values, or null to allow any.</summary>
    internal IReadOnlyList<string>? AllowedValues { get; init; }

    internal static ApiParameter Integer(
        string name,
        string description,
        long min,
        long max,
        long? defaultValue = null
    ) => new(name, description) { Range = (min, max), Default = defaultValue?.ToString(CultureInfo.InvariantCulture) };

    internal static ApiParameter Flag(string name, string description) =>
        new(name, description) { AllowedValues = ["true", "false"], Default = "false" };

    internal static ApiParameter OneOf<TEnum>(string name, string description)
        where TEnum : struct, Enum =>
        new(name, description)
        {
            AllowedValues = [.. Enum.GetNames<TEnum>().Select(JsonNamingPolicy.CamelCase.ConvertName)],
        };

    /// <exception cref="ApiException">The value is invalid.</exception>
    internal void Validate(string value)
    {
        if (AllowedValues is { } allowed && !allowed.Contains(value))
            throw ApiException.Invalid(
                $"The parameter {Name} is '{value}'. It must be one of: {string.Join(", ", allowed)}."
            );
        if (Range is not var (min, max))
            return;
        if (
            !long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            || number < min
            || number > max
        )
            throw ApiException.Invalid(
                $"The parameter {Name} is '{value}'. It must be an integer from {min} to {max}."
            );
    }
}
