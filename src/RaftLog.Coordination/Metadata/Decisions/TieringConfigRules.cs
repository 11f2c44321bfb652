using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Validates a change of a topic's tiered storage configs, whose values are valid one by one.</summary>
internal static class TieringConfigRules
{
    /// <summary>Returns the error message, or null.</summary>
    public static string? Check(
        ConfigLookup lookup,
        ImmutableSortedDictionary<string, string> before,
        ImmutableSortedDictionary<string, string> after
    )
    {
        var wasEnabled = Flag(before, TopicConfigs.RemoteStorageEnable) == true;
        var isEnabled = Flag(after, TopicConfigs.RemoteStorageEnable);
        if (wasEnabled && isEnabled == false && Flag(after, TopicConfigs.RemoteLogDeleteOnDisable) != true)
        {
            return $"Disabling {TopicConfigs.RemoteStorageEnable} needs {TopicConfigs.RemoteLogDeleteOnDisable}=true, which deletes the records that are only in the object store."
                + $" To stop uploads and keep those records, set {TopicConfigs.RemoteLogCopyDisable}=true instead.";
        }

        if (isEnabled != true)
            return null;
        if (!wasEnabled && !lookup.HasObjectStore)
            return $"Invalid value true for configuration {TopicConfigs.RemoteStorageEnable}: Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage. Set tiering.url on every broker.";
        return CheckLocal(after, TopicConfigs.LocalRetentionMs, TopicConfigs.RetentionMs)
            ?? CheckLocal(after, TopicConfigs.LocalRetentionBytes, TopicConfigs.RetentionBytes);
    }

    /// <summary>Lowers each local retention to its total retention, which has the same effect.</summary>
    internal static ImmutableSortedDictionary<string, string> WithLocalRetentionCapped(
        ImmutableSortedDictionary<string, string> configs
    ) =>
        Cap(
            Cap(configs, TopicConfigs.LocalRetentionMs, TopicConfigs.RetentionMs),
            TopicConfigs.LocalRetentionBytes,
            TopicConfigs.RetentionBytes
        );

    private static ImmutableSortedDictionary<string, string> Cap(
        ImmutableSortedDictionary<string, string> configs,
        string localName,
        string totalName
    ) => CheckLocal(configs, localName, totalName) is null ? configs : configs.SetItem(localName, configs[totalName]);

    private static string? CheckLocal(
        ImmutableSortedDictionary<string, string> configs,
        string localName,
        string totalName
    ) =>
        (Number(configs, localName), Number(configs, totalName)) is ({ } local, >= 0 and var total)
        && (local > total || local == -1)
            ? $"Invalid value {local} for configuration {localName}: it must not exceed {totalName}, which is {total}."
            : null;

    private static bool? Flag(ImmutableSortedDictionary<string, string> configs, string name) =>
        configs.TryGetValue(name, out var value) ? bool.Parse(value) : null;

    private static long? Number(ImmutableSortedDictionary<string, string> configs, string name) =>
        long.TryParse(configs.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var value) ? value : null;
}
