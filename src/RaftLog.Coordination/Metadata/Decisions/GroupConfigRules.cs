using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>Validates group configs. Each check returns the error message, or null.</summary>
internal sealed class GroupConfigRules(MetadataImage image, ConfigLookup lookup)
{
    private const int GroupsMax = 100_000;

    /// <summary>Checks whether a group can have configs at all.</summary>
    internal string? CheckGroup(string groupId, int pendingRecords)
    {
        if (groupId.Length == 0)
            return "Groups have no default resource. Name a group, or set the broker config with the prefix 'group.'.";
        return image.GroupConfigs.Count + pendingRecords >= GroupsMax && !image.GroupConfigs.ContainsKey(groupId)
            ? $"The cluster has reached its limit of {GroupsMax} groups with configs. Delete the configs of unused groups."
            : null;
    }

    /// <summary>Checks only the changed values, so that a narrowed broker bound does not block other changes.</summary>
    internal string? Check(ImmutableSortedDictionary<string, string> after, IEnumerable<ConfigChange> changes) =>
        changes
            .Select(change => change.Value is { } value ? Check(change.Name, value) : null)
            .FirstOrDefault(static problem => problem is not null)
        ?? CheckHeartbeat(after, GroupConfigs.ConsumerHeartbeatIntervalMs, GroupConfigs.ConsumerSessionTimeoutMs)
        ?? CheckHeartbeat(after, GroupConfigs.ShareHeartbeatIntervalMs, GroupConfigs.ShareSessionTimeoutMs);

    private string? Check(string name, string value)
    {
        if ((TopicConfigRules.CheckLength(value) ?? GroupConfigs.Registry.Find(name)?.Check(value)) is { } invalid)
            return invalid;
        var problem =
            name == GroupConfigs.DeadLetterTopic ? CheckDeadLetterTopic(value.Trim()) : CheckBounds(name, value);
        return problem is null ? null : $"Invalid value {value} for configuration {name}: {problem}";
    }

    private string? CheckBounds(string name, string value)
    {
        var (minName, maxName) = (GroupConfigs.BoundOf(name, "min"), GroupConfigs.BoundOf(name, "max"));
        if (lookup.BrokerValue(image, minName) is not { } min || lookup.BrokerValue(image, maxName) is not { } max)
            return null;
        var number = GroupSettings.ParseInt(value);
        return number < GroupSettings.ParseInt(min) || number > GroupSettings.ParseInt(max)
            ? $"Value must be between {min} and {max}. The broker configs {minName} and {maxName} set these bounds"
            : null;
    }

    private string? CheckDeadLetterTopic(string topic)
    {
        var prefix = lookup.BrokerValue(image, ShareConfigs.DeadLetterPrefix) ?? "";
        if (topic.Length == 0)
            return null;
        if (topic.StartsWith("__", StringComparison.Ordinal))
            return "Names that start with '__' are reserved for internal topics";
        return topic.StartsWith(prefix, StringComparison.Ordinal)
            ? TopicNames.Check(topic)
            : $"The name must start with '{prefix}' (broker config {ShareConfigs.DeadLetterPrefix})";
    }

    private string? CheckHeartbeat(ImmutableSortedDictionary<string, string> configs, string interval, string timeout)
    {
        return (configs.ContainsKey(interval) || configs.ContainsKey(timeout)) && ValueOf(interval) >= ValueOf(timeout)
            ? $"{timeout} ({ValueOf(timeout)}) must be greater than {interval} ({ValueOf(interval)})."
            : null;

        int ValueOf(string name) =>
            GroupSettings.ParseInt(configs.GetValueOrDefault(name) ?? lookup.BrokerValue(image, $"group.{name}"));
    }
}
