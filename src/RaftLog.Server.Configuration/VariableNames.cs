using System.Globalization;

namespace RaftLog.Server.Configuration;

/// <summary>
/// Recognizes environment variables with wrong separators, such as <c>RAFTLOG_NODE_ID</c> for <c>RAFTLOG__NODE__ID</c>.
/// </summary>
internal static class VariableNames
{
    /// <summary>The prefix of all RaftLog variables. Many unrelated variables share it.</summary>
    internal const string Product = "RAFTLOG";

    internal const string Separator = "__";

    /// <summary>Reduces a name to lowercase letters and digits, for comparisons that ignore separators.</summary>
    internal static string Normalize(string name) =>
        string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    /// <summary>
    /// Returns the correct variable for the key that <paramref name="name"/> matches, or null if it matches none.
    /// </summary>
    internal static string? FindIntended(IReadOnlyList<ConfigKey> root, string name) =>
        name.StartsWith(Product, StringComparison.OrdinalIgnoreCase)
        && Find(root, Normalize(name[Product.Length..])) is { } key
            ? Product + key
            : null;

    private static string? Find(IReadOnlyList<ConfigKey> keys, string normalized)
    {
        foreach (var key in keys)
        {
            var own = Normalize(key.Name);
            if (
                normalized.StartsWith(own, StringComparison.Ordinal)
                && FindSuffix(key, normalized[own.Length..]) is { } rest
            )
            {
                return Separator + key.Name.ToUpperInvariant() + rest;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the part of the correct variable name after <paramref name="key"/>, or null if no descendant key
    /// matches.
    /// </summary>
    private static string? FindSuffix(ConfigKey key, string normalized)
    {
        switch (key)
        {
            case { Shape: KeyShape.Value or KeyShape.Words or KeyShape.List } when normalized.Length == 0:
                return "";
            case { Shape: KeyShape.Section }:
                return Find(key.Children, normalized);
            case { Shape: KeyShape.List }:
                var index = string.Concat(normalized.TakeWhile(char.IsAsciiDigit));
                return index.Length > 0 && Find(key.Children, normalized[index.Length..]) is { } rest
                    ? Separator + index + rest
                    : null;
            case KafkaConfigsKey configs:
                var config = configs.ConfigNames.FirstOrDefault(c => Normalize(c) == normalized);
                return config is null
                    ? null
                    : Separator + config.ToUpper(CultureInfo.InvariantCulture).Replace('.', '_');
            default:
                return null;
        }
    }
}
