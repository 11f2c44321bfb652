using System.Globalization;
using System.Text.Json;

namespace RaftLog.Server.AdminApi;

/// <summary>A parameter of a query. Requests are checked against it, and the OpenAPI document is made from it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Description">What it does.</param>
internal sealed record ApiParameter(string Name, string Description)
{
    /// <summary>What counts when it is not given; null for nothing.</summary>
    internal string? Default { get; init; }

    /// <summary>The bounds of an integer, both inclusive; null for text.</summary>
    internal (long Min, long Max)? Range { get; init; }

    /// <summary>The words it takes; null for any.</summary>
    internal IReadOnlyList<string>? Words { get; init; }

    internal static ApiParameter Integer(string name, string description, long min, long max, long? byDefault = null) =>
        new(name, description) { Range = (min, max), Default = byDefault?.ToString(CultureInfo.InvariantCulture) };

    internal static ApiParameter Flag(string name, string description) => new(name, description) { Words = ["true", "false"], Default = "false" };

    internal static ApiParameter OneOf<TEnum>(string name, string description)
        where TEnum : struct, Enum => new(name, description) { Words = [.. Enum.GetNames<TEnum>().Select(JsonNamingPolicy.CamelCase.ConvertName)] };

    /// <exception cref="ApiException">It does not take this value.</exception>
    internal void Check(string value)
    {
        if (Words is { } words && !words.Contains(value)) throw ApiException.Invalid($"The parameter {Name} is '{value}'. It takes {string.Join(", ", words)}.");
        if (Range is not var (min, max)) return;
        if (!long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) || number < min || number > max)
            throw ApiException.Invalid($"The parameter {Name} is '{value}'. It takes a whole number from {min} to {max}.");
    }
}
