using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;

namespace RaftLog.Broker.Hosting;

/// <summary>Reads a broker's options from an application's configuration.</summary>
internal static class BrokerSection
{
    /// <exception cref="OptionsValidationException">The section is invalid. The exception lists all errors.</exception>
    internal static BrokerOptions Read(IConfigurationSection section)
    {
        var configuration = BrokerConfiguration.OfSection(section.Path, Leaves(section, ""), new KafkaConfigRules());
        List<string> errors = [.. configuration.Errors.Select(static e => e.ToString())];

        // Reject a missing section. Otherwise a misspelled section name would start an empty broker in a different
        // folder.
        if (!section.Exists())
            errors.Add(
                $"{section.Path}: the configuration has no such section. Add it, or call AddRaftLogBroker without one."
            );
        if (HasValue(section))
            errors.Add(
                $"{section.Path}: expected a section, found a plain value. Put the keys of broker.yaml below it."
            );
        if (section.GetSection("Logging").Exists())
            errors.Add(
                $"{section.Path}:Logging: the broker writes to the application's log. Leave this out, and set the application's Logging."
            );
        return errors.Count == 0
            ? configuration.Options
            : throw new OptionsValidationException(section.Path, typeof(BrokerOptions), errors);
    }

    /// <summary>WebApplicationFactory gives each parent of a test's setting an empty value, which means none.</summary>
    private static bool HasValue(IConfigurationSection part) =>
        part.Value is not null && (part.Value.Length > 0 || !part.GetChildren().Any());

    private static IEnumerable<KeyValuePair<string, string>> Leaves(IConfigurationSection section, string prefix)
    {
        foreach (var child in section.GetChildren())
        {
            var isLeaf = true;
            foreach (var leaf in Leaves(child, $"{prefix}{child.Key}:"))
            {
                isLeaf = false;
                yield return leaf;
            }

            if (isLeaf || HasValue(child))
                yield return KeyValuePair.Create(prefix + child.Key, child.Value ?? "");
        }
    }
}
