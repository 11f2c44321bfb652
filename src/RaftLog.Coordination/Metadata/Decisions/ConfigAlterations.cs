using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata.Decisions;

/// <summary>AlterConfigs (key 33) and IncrementalAlterConfigs (key 44), for topics and brokers.</summary>
/// <remarks>
/// Each resource is altered atomically and independently of the others. Setting a config to its existing value writes
/// no record.
/// </remarks>
internal sealed class ConfigAlterations(MetadataImage image, ConfigLookup lookup)
{
    private readonly List<MetadataRecord> _records = [];
    private readonly GroupConfigRules _groups = new(image, lookup);

    public Decision<ImmutableArray<AlterConfigsResult>> Alter(
        ImmutableArray<ResourceAlterations> requests,
        bool validateOnly
    ) => Decide(requests, static request => request.Resource, AlterOne, validateOnly);

    public Decision<ImmutableArray<AlterConfigsResult>> Replace(
        ImmutableArray<ResourceReplacement> requests,
        bool validateOnly
    ) => Decide(requests, static request => request.Resource, ReplaceOne, validateOnly);

    private Decision<ImmutableArray<AlterConfigsResult>> Decide<T>(
        ImmutableArray<T> requests,
        Func<T, ConfigResource> resourceOf,
        Func<Target, T, AlterConfigsResult> one,
        bool validateOnly
    )
    {
        var repeated = requests
            .GroupBy(resourceOf)
            .Where(static group => group.Skip(1).Any())
            .Select(static group => group.Key)
            .ToHashSet();
        var results = ImmutableArray.CreateBuilder<AlterConfigsResult>(requests.Length);
        foreach (var request in requests.DistinctBy(resourceOf))
        {
            var resource = resourceOf(request);
            results.Add(
                repeated.Contains(resource)
                    ? new(resource, ErrorCode.InvalidRequest, "Each resource must appear at most once.")
                    : Find(resource, out var target) ?? one(target!, request)
            );
        }

        return new(validateOnly ? [] : [.. _records], results.ToImmutable());
    }

    private AlterConfigsResult AlterOne(Target target, ResourceAlterations request)
    {
        if (HasRepeatedKey(request.Alterations.Select(static alteration => alteration.Name)))
        {
            return Reject(target, ErrorCode.InvalidRequest, "Error due to duplicate config keys");
        }

        var nulls = request
            .Alterations.Where(static a => a.Operation != ConfigOperation.Delete && a.Value is null)
            .Select(static a => a.Name)
            .ToList();
        if (nulls.Count > 0)
        {
            return Reject(
                target,
                ErrorCode.InvalidRequest,
                $"Null value not supported for : {string.Join(",", nulls)}"
            );
        }

        var after = target.Configs.ToBuilder();
        foreach (var (operation, name, value) in request.Alterations)
        {
            if (operation == ConfigOperation.Delete)
            {
                // Unknown names may be deleted, too, as in Kafka.
                after.Remove(name);
                continue;
            }

            if (target.Registry.Find(name) is not { } definition)
                return Unknown(target, name);
            switch (operation)
            {
                case ConfigOperation.Set:
                    after[name] = value!;
                    break;
                case ConfigOperation.Append or ConfigOperation.Subtract when definition.Type != ConfigType.List:
                    var verb = operation == ConfigOperation.Append ? "APPEND" : "SUBTRACT";
                    return Reject(
                        target,
                        ErrorCode.InvalidConfig,
                        $"Can't {verb} to key {name} because its type is not LIST."
                    );
                case ConfigOperation.Append:
                    after[name] = Append(Current(target, definition), value!);
                    break;
                case ConfigOperation.Subtract:
                    after[name] = Subtract(Current(target, definition), value!);
                    break;
                default:
                    return Reject(target, ErrorCode.InvalidRequest, $"Unknown operations type {(sbyte)operation}");
            }
        }

        return Apply(target, after.ToImmutable());
    }

    private AlterConfigsResult ReplaceOne(Target target, ResourceReplacement request)
    {
        if (HasRepeatedKey(request.Configs.Select(static config => config.Key)))
        {
            return Reject(target, ErrorCode.InvalidRequest, "Error due to duplicate config keys");
        }

        var nulls = request
            .Configs.Where(static config => config.Value is null)
            .Select(static config => config.Key)
            .ToList();
        if (nulls.Count > 0)
        {
            return Reject(
                target,
                ErrorCode.InvalidConfig,
                $"Null value not supported for {target.Kind} configs: {string.Join(",", nulls)}"
            );
        }

        var after = MetadataImage.NoConfigs.ToBuilder();
        foreach (var (name, value) in request.Configs)
        {
            if (target.Registry.Find(name) is null)
                return Unknown(target, name);
            after[name] = value!;
        }

        return Apply(target, after.ToImmutable());
    }

    private AlterConfigsResult Apply(Target target, ImmutableSortedDictionary<string, string> after)
    {
        var changes = ImmutableArray.CreateBuilder<ConfigChange>();
        foreach (var (name, value) in after)
        {
            if (target.Configs.GetValueOrDefault(name) != value)
                changes.Add(new(name, value));
        }

        foreach (var name in target.Configs.Keys)
        {
            if (!after.ContainsKey(name))
                changes.Add(new(name, null));
        }

        if (Check(target, after, changes) is { } rejected)
            return rejected;
        if (CheckOperations(target, changes) is { } conflict)
            return conflict;
        var set = changes.Where(static change => change.Value is not null).Select(static change => change.Name);
        if (image.CheckConfigLevels(set) is { } levelError)
            return Reject(target, ErrorCode.InvalidConfig, levelError);
        if (changes.Count > 0)
            _records.Add(target.RecordOf(changes.ToImmutable()));
        return new(target.Resource);
    }

    private AlterConfigsResult? Check(
        Target target,
        ImmutableSortedDictionary<string, string> after,
        ImmutableArray<ConfigChange>.Builder changes
    )
    {
        if (
            target.Topic is { IsMirrored: true } mirrored
            && changes.FirstOrDefault(static c => MirrorImage.FollowsConfig(c.Name)).Name is { } followed
        )
            return Reject(target, ErrorCode.PolicyViolation, MetadataErrorMessages.FollowsSource(mirrored, followed));
        if (target.IsGroup)
            return _groups.Check(after, changes) is { } invalid
                ? Reject(target, ErrorCode.InvalidConfig, invalid)
                : null;
        if (target.Topic is { } topic)
        {
            return
                (
                    TopicConfigRules.Check(after, topic.IsInternal)
                    ?? TieringConfigRules.Check(lookup, topic.Configs, after)
                )
                    is { } wrongTopic
                ? Reject(target, ErrorCode.InvalidConfig, wrongTopic)
                : null;
        }

        var readOnly = changes
            .Where(change => target.Registry.Find(change.Name) is { IsDynamic: false })
            .Select(static change => change.Name)
            .ToList();
        if (readOnly.Count > 0)
        {
            var text = $"Cannot update these configs dynamically: Set({string.Join(", ", readOnly)})";
            return Reject(target, ErrorCode.InvalidRequest, text);
        }

        foreach (var (name, value) in after)
        {
            // A later release may have stored a config that this release does not know.
            if ((TopicConfigRules.CheckLength(value) ?? target.Registry.Find(name)?.Check(value)) is { } wrong)
            {
                return Reject(target, ErrorCode.InvalidConfig, wrong);
            }
        }

        foreach (var (name, value) in changes)
        {
            if (value is not null && target.Registry.Find(name)?.CheckDynamic(value) is { } tooLow)
                return Reject(target, ErrorCode.InvalidConfig, tooLow);
        }

        return null;
    }

    /// <summary>
    /// Allows one broker in maintenance mode, so that concurrent rolling restarts exclude each other.
    /// </summary>
    private AlterConfigsResult? CheckOperations(Target target, IEnumerable<ConfigChange> changes)
    {
        foreach (var (name, value) in changes.Where(static change => change.Value is not null))
        {
            if (OperationsConfigs.CheckScope(name, target.Node.IsNone) is { } wrong)
                return Reject(target, ErrorCode.InvalidRequest, wrong);
            if (
                name == OperationsConfigs.MaintenanceMode
                && BrokerModes.IsTrue(value)
                && MetadataReplay.Apply(image, _records).BrokerInMaintenance() is { IsNone: false } other
                && other != target.Node
            )
                return Reject(
                    target,
                    ErrorCode.PolicyViolation,
                    $"Broker {other} is already in maintenance mode. End its maintenance first."
                );
        }

        return null;
    }

    private AlterConfigsResult? Find(ConfigResource resource, out Target? target)
    {
        target = null;
        switch (resource.Type)
        {
            case ConfigResourceType.Topic when resource.Name.Length == 0:
                return Reject(resource, ErrorCode.InvalidRequest, "Default topic resources are not allowed.");
            case ConfigResourceType.Topic when TopicNames.Check(resource.Name) is { } wrong:
                return Reject(resource, ErrorCode.InvalidTopicException, wrong);
            case ConfigResourceType.Topic when !image.TryGetTopic(resource.Name, out _):
                return Reject(
                    resource,
                    ErrorCode.UnknownTopicOrPartition,
                    $"The topic '{resource.Name}' does not exist."
                );
            case ConfigResourceType.Topic:
                var topic = image.TopicsByName[resource.Name];
                target = new(resource, TopicConfigs.Registry, topic.Configs, topic, NodeId.None);
                return null;
            case ConfigResourceType.Broker when resource.Name.Length == 0:
                target = new(resource, BrokerConfigs.Registry, image.DefaultBrokerConfigs, null, NodeId.None);
                return null;
            case ConfigResourceType.Broker:
                return FindBroker(resource, out target);
            case ConfigResourceType.Group when _groups.CheckGroup(resource.Name, _records.Count) is { } problem:
                return Reject(resource, ErrorCode.InvalidRequest, problem);
            case ConfigResourceType.Group:
                target = new(resource, GroupConfigs.Registry, image.ConfigsOfGroup(resource.Name), null, NodeId.None);
                return null;
            default:
                return Reject(resource, ErrorCode.InvalidRequest, $"Unknown resource type {(sbyte)resource.Type}");
        }
    }

    private AlterConfigsResult? FindBroker(ConfigResource resource, out Target? target)
    {
        target = null;
        if (!int.TryParse(resource.Name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id))
        {
            return Reject(
                resource,
                ErrorCode.InvalidRequest,
                $"Unable to parse broker name as a base 10 number. It is '{resource.Name}'."
            );
        }

        if (id < 0)
            return Reject(resource, ErrorCode.InvalidRequest, $"Invalid negative broker ID. It is {id}.");
        if (!image.Brokers.ContainsKey(id))
        {
            return Reject(resource, ErrorCode.BrokerIdNotRegistered, $"No broker with id {id} found.");
        }

        var configs = image.BrokerConfigs.GetValueOrDefault(id, MetadataImage.NoConfigs);
        target = new(resource, BrokerConfigs.Registry, configs, null, new NodeId(id));
        return null;
    }

    /// <summary>
    /// Returns the list that APPEND and SUBTRACT modify: the effective value, which is the value the user sees.
    /// </summary>
    private string Current(Target target, ConfigDefinition definition)
    {
        if (target.Configs.TryGetValue(definition.Name, out var own))
            return own;
        if (target.Topic is { } topic)
            return lookup.TopicConfig(image, topic, definition).Value ?? "";
        return lookup.BrokerConfig(image, definition).Value ?? "";
    }

    private static string Append(string list, string additions) =>
        string.Join(
            ",",
            ConfigDefinition
                .Elements(list)
                .Concat(ConfigDefinition.Elements(additions))
                .Distinct(StringComparer.Ordinal)
        );

    private static string Subtract(string list, string removals) =>
        string.Join(
            ",",
            ConfigDefinition.Elements(list).Except(ConfigDefinition.Elements(removals), StringComparer.Ordinal)
        );

    private static bool HasRepeatedKey(IEnumerable<string> keys)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        return !keys.All(seen.Add);
    }

    private static AlterConfigsResult Unknown(Target target, string name)
    {
        if (target.Resource.Type == ConfigResourceType.Broker && TuningConfigs.IsRejected(name))
        {
            return Reject(
                target,
                ErrorCode.InvalidRequest,
                $"Cannot update these configs dynamically: Set({name}). This security or client limit setting applies only through its broker.yaml equivalent, if there is one."
            );
        }

        return Reject(
            target,
            ErrorCode.InvalidConfig,
            $"Unknown {target.Kind} config name: {name}{target.Registry.SuggestionFor(name)}"
        );
    }

    private static AlterConfigsResult Reject(Target target, ErrorCode error, string message) =>
        new(target.Resource, error, message);

    private static AlterConfigsResult Reject(ConfigResource resource, ErrorCode error, string message) =>
        new(resource, error, message);

    /// <summary>An existing resource and its overrides.</summary>
    private sealed record Target(
        ConfigResource Resource,
        ConfigRegistry Registry,
        ImmutableSortedDictionary<string, string> Configs,
        TopicImage? Topic,
        NodeId Node
    )
    {
        public bool IsGroup => Resource.Type == ConfigResourceType.Group;

        public string Kind => Resource.Type.ToString().ToLowerInvariant();

        public MetadataRecord RecordOf(ImmutableArray<ConfigChange> changes) =>
            IsGroup ? new SetGroupConfigsRecord(Resource.Name, changes)
            : Topic is null ? new SetBrokerConfigsRecord(Node, changes)
            : new SetTopicConfigsRecord(Topic.Id, changes);
    }
}
