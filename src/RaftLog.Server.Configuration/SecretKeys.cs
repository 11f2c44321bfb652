namespace RaftLog.Server.Configuration;

/// <summary>
/// Recognizes keys whose values may be secrets, even if misspelled. Errors are logged, so they must not include such
/// values.
/// </summary>
internal static class SecretKeys
{
    private static readonly string[] Words = ["password", "secret"];

    internal static bool Contains(string key) =>
        key.StartsWith("security.", StringComparison.OrdinalIgnoreCase)
        || key.EndsWith("token", StringComparison.OrdinalIgnoreCase)
        || Words.Any(word => key.Contains(word, StringComparison.OrdinalIgnoreCase))
        || key.Split('.').Any(static segment => Suggestion.For(segment, Words) is not null);
}
