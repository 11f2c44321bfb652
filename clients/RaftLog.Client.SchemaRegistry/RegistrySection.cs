using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Reads a registry client's options from an application's configuration, without reflection.</summary>
internal static class RegistrySection
{
    /// <exception cref="OptionsValidationException">Some keys are invalid. The exception lists them all.</exception>
    internal static void Read(IConfigurationSection section, SchemaRegistryOptions options)
    {
        List<string> errors = [];
        if (!section.Exists())
            errors.Add($"{section.Path}: the configuration has no such section. Add it with a Url.");
        if (section.Value is { } url)
            options.Url = url;
        foreach (var key in section.GetChildren())
        {
            if (Set(options, key) is { } error)
                errors.Add($"{key.Path}: {error}");
        }

        if (errors.Count > 0)
            throw new OptionsValidationException(section.Path, typeof(SchemaRegistryOptions), errors);
    }

    /// <summary>Returns the error, or null if the option was set.</summary>
    private static string? Set(SchemaRegistryOptions options, IConfigurationSection key)
    {
        if (key.Value is not { Length: > 0 } text)
            return "expected a value. Omit the key to keep its default.";
        switch (key.Key.ToUpperInvariant())
        {
            case "URL":
                options.Url = text;
                return null;
            case "USERNAME":
                options.Username = text;
                return null;
            case "PASSWORD":
                options.Password = text;
                return null;
            case "ALLOWUNENCRYPTEDSECRETS":
                if (!bool.TryParse(text, out var isAllowed))
                    return $"'{text}' is not true or false.";
                options.AllowUnencryptedSecrets = isAllowed;
                return null;
            case "CALLTIMEOUT":
                // Without the colons, "30" would parse as 30 days.
                if (
                    text.Count(static each => each == ':') != 2
                    || !TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var timeout)
                )
                    return $"'{text}' is not a time span. Write hours:minutes:seconds, as in 00:00:30.";
                options.CallTimeout = timeout;
                return null;
            default:
                return "unknown key. The keys are Url, Username, Password, AllowUnencryptedSecrets and CallTimeout.";
        }
    }
}
