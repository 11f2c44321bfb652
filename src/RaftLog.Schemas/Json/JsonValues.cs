using System.Globalization;
using System.Text.Json;

namespace RaftLog.Schemas.Json;

/// <summary>JSON Schema's view of values, in which 1 equals 1.0 and the order of members has no meaning.</summary>
internal static class JsonValues
{
    internal static JsonTypes TypeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => JsonTypes.Object,
            JsonValueKind.Array => JsonTypes.Array,
            JsonValueKind.String => JsonTypes.String,
            JsonValueKind.Number => JsonNumber.Of(value).IsMultipleOf(JsonNumber.Of(1))
                ? JsonTypes.Integer
                : JsonTypes.Fraction,
            JsonValueKind.Null => JsonTypes.Null,
            _ => JsonTypes.Boolean,
        };

    internal static string Describe(JsonTypes types) =>
        types
            .ToString()
            .ToLowerInvariant()
            .Replace("fraction", "number", StringComparison.Ordinal)
            .Replace(",", " or", StringComparison.Ordinal);

    /// <summary>Returns a text that is equal for equal values.</summary>
    internal static string KeyOf(JsonElement value, WorkBudget budget)
    {
        budget.Spend(8);
        return budget.SpendOn(
            value.ValueKind switch
            {
                JsonValueKind.Object =>
                    $"{{{string.Join(',', JsonText.MembersOf(value).Select(each => Quote(each.Key) + KeyOf(each.Value, budget)).Order(StringComparer.Ordinal))}}}",
                JsonValueKind.Array =>
                    $"[{string.Join(',', value.EnumerateArray().Select(item => KeyOf(item, budget)))}]",
                JsonValueKind.String => Quote(value.ToString()),
                JsonValueKind.Number => JsonNumber.Of(value).ToString(),
                _ => value.GetRawText(),
            }
        );

        static string Quote(string text) => $"{text.Length}\"{text}";
    }
}

/// <summary>
/// A JSON number. It is exact within the range of <see cref="decimal"/>, which covers 64-bit integers.
/// </summary>
internal readonly record struct JsonNumber(double Approximate, decimal? Exact)
{
    internal static JsonNumber Of(int count) => new(count, count);

    internal static JsonNumber Of(JsonElement number)
    {
        var approximate = number.GetDouble();
        return new(approximate, number.TryGetDecimal(out var exact) && (exact != 0 || approximate == 0) ? exact : null);
    }

    internal int CompareWith(JsonNumber other) =>
        (Exact, other.Exact) is ({ } left, { } right)
            ? left.CompareTo(right)
            : Approximate.CompareTo(other.Approximate);

    internal bool IsMultipleOf(JsonNumber divisor) =>
        (Exact, divisor.Exact) is ({ } left, { } right) ? left % right == 0 : Approximate % divisor.Approximate == 0;

    public override string ToString() =>
        Exact?.ToString("G29", CultureInfo.InvariantCulture) ?? Approximate.ToString(CultureInfo.InvariantCulture);
}
