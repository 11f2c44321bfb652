using Microsoft.Extensions.Configuration;
using RaftLog.Client.Hosting;
using RaftLog.Records;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Reads the options of an outbox or an inbox from a configuration section.</summary>
internal sealed class DatabaseOptionsReader(IConfigurationSection section) : SectionReader
{
    internal void Read(OutboxOptions options) =>
        Read(
            options,
            new(StringComparer.OrdinalIgnoreCase)
            {
                [nameof(options.RunsRelay)] = static (o, text) => o.RunsRelay = ParseBoolean(text),
                [nameof(options.PollInterval)] = static (o, text) => o.PollInterval = Duration(text),
                [nameof(options.LeaseTimeout)] = static (o, text) => o.LeaseTimeout = Duration(text),
                [nameof(options.RetryInterval)] = static (o, text) => o.RetryInterval = Duration(text),
                [nameof(options.DegradedAfter)] = static (o, text) => o.DegradedAfter = Duration(text),
                [nameof(options.TransactionalIdPrefix)] = static (o, text) => o.TransactionalIdPrefix = text,
                [nameof(options.Compression)] = static (o, text) =>
                    o.Compression = ParseEnum<CompressionCodec>(text, "codec"),
                [nameof(options.AllowsClusterChange)] = static (o, text) => o.AllowsClusterChange = ParseBoolean(text),
            }
        );

    internal void Read(InboxOptions options) =>
        Read(
            options,
            new(StringComparer.OrdinalIgnoreCase)
            {
                [nameof(options.Retention)] = static (o, text) => o.Retention = Duration(text),
                [nameof(options.SavesSynchronously)] = static (o, text) => o.SavesSynchronously = ParseBoolean(text),
                [nameof(options.IsolationLevel)] = static (o, text) =>
                    o.IsolationLevel = ParseEnum<System.Data.IsolationLevel>(text, "isolation level"),
            }
        );

    private void Read<T>(T options, Dictionary<string, Action<T, string>> keys)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(section);
        if (!section.GetChildren().Any())
            Errors.Add($"{section.Path}: the configuration has no such section with keys. Add it, or do not read it.");
        ReadAll(section, options, keys);
        ThrowIfInvalid(section, options);
    }
}
