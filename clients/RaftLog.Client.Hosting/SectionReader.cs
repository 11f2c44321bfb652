using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace RaftLog.Client.Hosting;

/// <summary>
/// Reads options from configuration strictly, and reports all invalid keys together, by full path. Uses no reflection,
/// so it also works in trimmed and Native AOT applications.
/// </summary>
internal abstract class SectionReader
{
    protected List<string> Errors { get; } = [];

    /// <exception cref="OptionsValidationException">Some keys are invalid. The exception lists them all.</exception>
    protected void ThrowIfInvalid(IConfigurationSection section, object options)
    {
        if (Errors.Count > 0)
            throw new OptionsValidationException(section.Path, options.GetType(), Errors);
    }

    /// <summary>Reads a string or a list of strings, and joins the list with commas.</summary>
    protected string? ReadList(IConfigurationSection key, string example)
    {
        IConfigurationSection[] list = [.. key.GetChildren()];
        if (list.Length == 0)
            return ValueOf(key);
        if (IsList(key))
        {
            var items = list.Select(ValueOf).ToList();
            return items.Contains(null) ? null : string.Join(',', items);
        }

        Errors.Add(
            string.IsNullOrEmpty(key.Value)
                ? $"{key.Path}: must be a string or a list of strings. Write {example}."
                : $"{key.Path}: one configuration source has a string, and another has a list. Use one form in both, or override an item as {key.Path}:0."
        );
        return null;
    }

    protected static bool IsList(IConfigurationSection key) =>
        string.IsNullOrEmpty(key.Value)
        && key.GetChildren()
            .All(static c => int.TryParse(c.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _));

    protected void ReadAll<T>(IConfigurationSection part, T options, Dictionary<string, Action<T, string>> keys)
    {
        foreach (var child in part.GetChildren())
            ReadOne(child, options, keys, []);
    }

    /// <param name="key">A key with its value.</param>
    /// <param name="options">The options that receive the value.</param>
    /// <param name="keys">The setters by key name.</param>
    /// <param name="others">Keys that are read elsewhere.</param>
    protected void ReadOne<T>(
        IConfigurationSection key,
        T options,
        Dictionary<string, Action<T, string>> keys,
        string[] others
    )
    {
        if (!keys.TryGetValue(key.Key, out var set))
        {
            Errors.Add($"{key.Path}: unknown key. {SuggestKey(key.Key, [.. keys.Keys, .. others])}");
            return;
        }

        if (ValueOf(key) is not { } value)
            return;
        try
        {
            set(options, value);
        }
        catch (FormatException e)
        {
            Errors.Add($"{key.Path}: {e.Message}");
        }
    }

    /// <summary>Returns a key's required value. If there is none, records an error and returns null.</summary>
    protected string? ValueOf(IConfigurationSection key)
    {
        if (key.GetChildren().Any())
            Errors.Add($"{key.Path}: expected a single value, found a list or a section.");
        else if (string.IsNullOrEmpty(key.Value))
            Errors.Add($"{key.Path}: has no value. Write one, or leave the key out.");
        else
            return key.Value;
        return null;
    }

    /// <summary>Suggests the closest valid key, or lists all valid keys.</summary>
    private static string SuggestKey(string written, string[] keys) =>
        Spelling.Closest(written, keys) is { } meant
            ? $"Did you mean {meant}?"
            : $"Valid keys: {string.Join(", ", keys)}.";

    protected static bool Is(IConfigurationSection child, string key) =>
        child.Key.Equals(key, StringComparison.OrdinalIgnoreCase);

    protected static TimeSpan Duration(string text) =>
        // A bare number would parse as days, and the culture-sensitive format also reads the 24 in 24:00:00 as days.
        TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var value) && text.Contains(':')
            ? value
            : throw new FormatException(
                $"'{text}' is not a time span. Write [days.]hours:minutes:seconds, as in 00:00:30."
            );

    protected static long ParseInteger(string text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw new FormatException($"'{text}' is not an integer.");

    protected static bool ParseBoolean(string text) =>
        bool.TryParse(text, out var value) ? value : throw new FormatException($"'{text}' is neither true nor false.");

    protected static T ParseEnum<T>(string text, string what)
        where T : struct, Enum =>
        // Enum.Parse alone would also accept numbers and lists.
        Enum.GetNames<T>().Contains(text, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(text, ignoreCase: true)
            : throw new FormatException(
                $"'{text}' is not a valid {what}. Write one of {string.Join(", ", Enum.GetNames<T>())}."
            );
}
