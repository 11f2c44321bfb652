using RaftLog.Cli.Acls;
using RaftLog.Cli.Users;
using NamePatterns = RaftLog.Coordination.Metadata.NamePatterns;

namespace RaftLog.Cli.Resources;

/// <summary>The sections of a resource file, in the order in which they are written.</summary>
internal enum ResourceKind
{
    BrokerDefaults,
    Topics,
    Groups,
    Users,
    Acls,
    Quotas,
}

/// <summary>A topic. In a file, a null number leaves the choice to the cluster.</summary>
internal sealed record TopicDefinition(int? Partitions, short? ReplicationFactor, Dictionary<string, string> Configs);

/// <summary>A SCRAM user, and the place of its password.</summary>
internal sealed record UserDefinition(
    List<SaslMechanism> Mechanisms,
    string? PasswordVariable = null,
    string? PasswordFile = null
);

/// <summary>
/// The resources of a cluster or of a file. A null section is left alone, whereas an empty one has no resources.
/// </summary>
internal sealed record ClusterResources
{
    internal const string Kind = "ClusterResources";
    internal const string IncompleteKey = "topicsIncomplete";

    /// <summary>The dynamic configs of all brokers.</summary>
    internal Dictionary<string, string>? BrokerDefaults { get; init; }

    internal Dictionary<string, TopicDefinition>? Topics { get; init; }

    /// <summary>True if the export could not see every topic, so that none may be pruned.</summary>
    internal bool AreTopicsIncomplete { get; init; }

    /// <summary>The configs of groups, by group id.</summary>
    internal Dictionary<string, Dictionary<string, string>>? Groups { get; init; }

    internal Dictionary<string, UserDefinition>? Users { get; init; }

    internal List<AclRule>? Acls { get; init; }

    internal Dictionary<QuotaEntity, Dictionary<string, double>>? Quotas { get; init; }

    internal IEnumerable<ResourceKind> Kinds => Enum.GetValues<ResourceKind>().Where(kind => CountOf(kind) is not null);

    /// <summary>Leaves out the topics and groups whose names match a pattern.</summary>
    internal ClusterResources Without(IReadOnlyList<string> patterns) =>
        this with
        {
            Topics = Topics?.Where(each => !NamePatterns.AnyMatches(patterns, each.Key)).ToDictionary(),
            Groups = Groups?.Where(each => !NamePatterns.AnyMatches(patterns, each.Key)).ToDictionary(),
        };

    internal static Option<ResourceKind[][]> OnlyOption() =>
        Values.Repeatable(
            "--only",
            "SECTIONS",
            "The sections, separated by commas: broker-defaults, topics, groups, users, acls or quotas. Default: all.",
            static text =>
                Array.ConvertAll(
                    text.Replace("brokerDefaults", "broker-defaults", StringComparison.Ordinal)
                        .Split(',', StringSplitOptions.TrimEntries),
                    Values.ParseChoice<ResourceKind>
                )
        );

    internal static HashSet<ResourceKind> KindsOf(Invocation run, Option<ResourceKind[][]> only) =>
        run.Get(only) is [_, ..] lists
            ? [.. lists.SelectMany(static kinds => kinds)]
            : [.. Enum.GetValues<ResourceKind>()];

    /// <summary>The brokers' own topics are never exported, changed or pruned.</summary>
    internal static bool IsReserved(string topic) => topic.StartsWith("__", StringComparison.Ordinal);

    internal static Row RowOf(QuotaEntity entity)
    {
        var row = new Row();
        foreach (
            var (key, name) in new[] { ("user", entity.User), ("clientId", entity.ClientId), ("ip", entity.Address) }
        )
        {
            if (name is not null)
                row.Add(key, name.Value is { } value ? value : new Row { { "default", true } });
        }

        return row;
    }

    /// <summary>Returns the number of resources in a section; null if it is absent.</summary>
    internal int? CountOf(ResourceKind kind) =>
        kind switch
        {
            ResourceKind.BrokerDefaults => BrokerDefaults?.Count,
            ResourceKind.Topics => Topics?.Count,
            ResourceKind.Groups => Groups?.Count,
            ResourceKind.Users => Users?.Count,
            ResourceKind.Acls => Acls?.Count,
            _ => Quotas?.Count,
        };

    /// <summary>Returns the file's content. Equal resources give equal text.</summary>
    internal Row ToRow()
    {
        var row = new Row();
        if (BrokerDefaults is not null)
            row.Add("brokerDefaults", MappingOf(BrokerDefaults));
        if (AreTopicsIncomplete)
            row.Add(IncompleteKey, true);
        if (Topics is not null)
            row.Add("topics", MappingOf(Topics, static topic => RowOf(topic)));
        if (Groups is not null)
            row.Add("groups", MappingOf(Groups, static configs => new Row { { "configs", MappingOf(configs) } }));
        if (Users is not null)
            row.Add(
                "users",
                MappingOf(Users, static user => new Row
                {
                    { "mechanisms", UserCredentials.MechanismsOf(user.Mechanisms) },
                    { "passwordVariable", user.PasswordVariable },
                })
            );
        if (Acls is not null)
            row.Add("acls", Cell.Table(Acls.Select(AclCommandOptions.RowOf)));
        if (Quotas is not null)
            row.Add("quotas", Cell.Table(Quotas.Select(static each => RowOf(each.Key, each.Value))));
        return row;
    }

    private static Row RowOf(TopicDefinition topic)
    {
        var row = new Row { { "partitions", topic.Partitions }, { "replicationFactor", topic.ReplicationFactor } };
        if (topic.Configs.Count > 0)
            row.Add("configs", MappingOf(topic.Configs));
        return row;
    }

    private static Row RowOf(QuotaEntity entity, Dictionary<string, double> limits)
    {
        var row = RowOf(entity);
        row.Add("limits", MappingOf(limits, static limit => limit));
        return row;
    }

    private static Row MappingOf(Dictionary<string, string> values) => MappingOf(values, static value => value);

    private static Row MappingOf<T>(Dictionary<string, T> values, Func<T, Cell> cellOf)
    {
        var row = new Row();
        foreach (var (name, value) in values.OrderBy(static each => each.Key, StringComparer.Ordinal))
            row.Add(name, cellOf(value));
        return row;
    }
}
