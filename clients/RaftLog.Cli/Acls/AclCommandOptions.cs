using System.Text.Json;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Acls;

internal sealed class AclCommandOptions
{
    private const string UserPrefix = "User:";

    private readonly Option<string[]> _users = Values.Repeatable(
        "--user",
        "NAME",
        "A SASL user name, a client certificate's principal, or * for all users.",
        static text => ParsePrincipal(UserPrefix, text)
    );
    private readonly Option<string[]> _userGroups = Values.Repeatable(
        "--user-group",
        "NAME",
        "A group of users, as listed in their OAuth tokens.",
        static text => ParsePrincipal(StandardAcl.GroupPrefix, text)
    );
    private readonly Option<string[]> _topics = Values.Repeatable(
        "--topic",
        "TOPIC",
        "A topic, or * for all.",
        Values.NotEmpty
    );
    private readonly Option<string[]> _groups = Values.Repeatable(
        "--group",
        "GROUP",
        "A consumer group, or * for all.",
        Values.NotEmpty
    );
    private readonly Option<string[]> _transactionalIds = Values.Repeatable(
        "--transactional-id",
        "ID",
        "A transactional id, or * for all.",
        Values.NotEmpty
    );
    private readonly Option<bool> _cluster = new("--cluster") { Description = "The cluster resource." };
    private readonly Option<bool> _prefixed = new("--prefixed")
    {
        Description = "Treat topic, group and transactional id names as prefixes.",
    };
    private readonly Option<AclOperation[]> _operations = Values.Repeatable(
        "--operation",
        "OPERATION",
        "read, write, create, delete, alter, describe, all, and others.",
        ParseOperation
    );
    private readonly Option<bool> _producer = new("--producer")
    {
        Description = "Producer ACLs: write, describe and create on topics, write and describe on transactional ids.",
    };
    private readonly Option<bool> _consumer = new("--consumer")
    {
        Description = "Consumer ACLs: read and describe on topics, read on groups.",
    };
    private readonly Option<string[]> _hosts = Values.Repeatable(
        "--host",
        "IP",
        "Apply only to clients at this IP address.",
        Values.NotEmpty
    );
    private readonly Option<bool> _deny = new("--deny")
    {
        Description = "Deny ACLs instead of allow ACLs. Deny takes precedence.",
    };

    internal IEnumerable<Option> PrincipalAndResourceOptions =>
        [_users, _userGroups, _topics, _groups, _transactionalIds, _cluster];

    internal IEnumerable<Option> All =>
        [.. PrincipalAndResourceOptions, _prefixed, _operations, _producer, _consumer, _hosts, _deny];

    /// <summary>The options that describe a client's request instead of an ACL.</summary>
    internal IEnumerable<Option> RequestOptions =>
        [.. PrincipalAndResourceOptions, _operations, _producer, _consumer, _hosts];

    internal static Row RowOf(AclRule acl) =>
        new()
        {
            { "principal", acl.Principal },
            { "permission", ToKebabCase(acl.Permission) },
            { "operation", ToKebabCase(acl.Operation) },
            { "resource", ToKebabCase(acl.Resource) },
            { "name", acl.Name },
            { "pattern", ToKebabCase(acl.Pattern) },
            { "host", acl.Host },
        };

    /// <inheritdoc cref="AccessRules.ProblemWithAcl"/>
    internal static string? ProblemWith(AclRule acl) => AccessRules.ProblemWithAcl(ToStandard(acl));

    /// <summary>No API tells whether the brokers read groups, and such an ACL fails open if they do not.</summary>
    internal static void WarnOfDeniedGroups(Invocation run, IEnumerable<AclRule> acls)
    {
        if (
            acls.Any(static acl =>
                acl.Permission == AclPermission.Deny
                && acl.Principal.StartsWith(StandardAcl.GroupPrefix, StringComparison.Ordinal)
            )
        )
            run.Terminal.WriteLines(
                "Warning: RaftLog finds a user's groups only in the oauth.groupsClaim of a token. A group's deny ACL does not stop a client that uses Kerberos, a password or a certificate."
            );
    }

    internal static StandardAcl ToStandard(AclRule acl) =>
        new(acl.Principal, acl.Resource, acl.Pattern, acl.Name, acl.Host, acl.Operation, acl.Permission);

    /// <summary>
    /// Returns a predicate for the ACLs that apply to the given users and resources, including wildcard and prefixed
    /// ACLs.
    /// </summary>
    internal Func<AclRule, bool> CreateListFilter(Invocation run)
    {
        var (users, resources) = (PrincipalsOf(run), ResourcesOf(run));
        return acl =>
            (users.Length == 0 || acl.Principal == UserPrefix + "*" || users.Contains(acl.Principal))
            && (
                resources.Count == 0
                || resources.Exists(resource => resource.Kind == acl.Resource && Covers(acl, resource.Name))
            );

        static bool Covers(AclRule acl, string name) =>
            acl.Pattern == AclPattern.Prefixed
                ? name.StartsWith(acl.Name, StringComparison.Ordinal)
                : acl.Name == name || acl.Name == "*";
    }

    /// <summary>
    /// Returns a predicate for the ACLs that the options would add. If no operation is given, it matches ACLs with any
    /// operation.
    /// </summary>
    /// <exception cref="CliException">The combination of options is invalid.</exception>
    internal Func<AclRule, bool> CreateRemoveFilter(Invocation run)
    {
        if (HasOperations(run))
            return BuildAcls(run).Contains;
        var (users, resources, hosts, denies) = (PrincipalsOf(run), ResourcesOf(run), run.Get(_hosts), run.Get(_deny));
        if (users.Length == 0 && resources.Count == 0)
            throw run.UsageError("Specify --user, --user-group, --topic, --group, --transactional-id or --cluster.");
        return acl =>
            (users.Length == 0 || users.Contains(acl.Principal))
            && (resources.Count == 0 || resources.Contains((acl.Resource, acl.Name, acl.Pattern)))
            && (hosts.Length == 0 || hosts.Contains(acl.Host))
            && acl.Permission == (denies ? AclPermission.Deny : AclPermission.Allow);
    }

    /// <summary>Spares the broker the ACLs of other users, if the options name one user.</summary>
    internal AclFilter CreateUserFilter(Invocation run) =>
        new() { Principal = PrincipalsOf(run) is [var user] ? user : null };

    /// <exception cref="CliException">The options define no ACL.</exception>
    internal List<AclRule> BuildAcls(Invocation run)
    {
        var resources = ResourcesOf(run);
        if (PrincipalsOf(run).Length == 0)
            throw run.UsageError("--user is missing. For a group of users, use --user-group.");
        if (resources.Count == 0)
            throw run.UsageError("Specify --topic, --group, --transactional-id or --cluster.");
        if (!HasOperations(run))
            throw run.UsageError("Specify --producer, --consumer or --operation.");
        if ((run.Get(_producer) || run.Get(_consumer)) && run.Get(_topics).Length == 0)
            throw run.UsageError("--producer and --consumer need a --topic.");
        if (run.Get(_consumer) && run.Get(_groups).Length == 0)
            throw run.UsageError("--consumer needs a --group. For a consumer without a group, use --operation read.");
        var acls =
            from user in PrincipalsOf(run)
            from resource in resources
            from operation in ExpandOperations(run, resource.Kind)
            from host in run.Get(_hosts).DefaultIfEmpty("*")
            select new AclRule(user, operation, resource.Kind, resource.Name)
            {
                Pattern = resource.Pattern,
                Host = host,
                Permission = run.Get(_deny) ? AclPermission.Deny : AclPermission.Allow,
            };
        return [.. acls.Distinct()];
    }

    internal static string ToKebabCase<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static string ParsePrincipal(string prefix, string text) =>
        prefix + Values.NotEmpty(text.StartsWith(prefix, StringComparison.Ordinal) ? text[prefix.Length..] : text);

    /// <summary>Also accepts the spellings of Kafka's tools: <c>DescribeConfigs</c>, <c>DESCRIBE_CONFIGS</c>.</summary>
    private static AclOperation ParseOperation(string text)
    {
        var known = AccessRules.Operations.Values.SelectMany(static operations => operations).Distinct().ToList();
        var letters = string.Concat(text.Where(static c => c is not ('-' or '_')));
        return
            known.Find(operation => letters.Equals(operation.ToString(), StringComparison.OrdinalIgnoreCase))
                is not AclOperation.Unknown
                    and var found
            ? found
            : throw new FormatException($"one of {string.Join(", ", known.Select(ToKebabCase))}");
    }

    private string[] PrincipalsOf(Invocation run) => [.. run.Get(_users), .. run.Get(_userGroups)];

    private bool HasOperations(Invocation run) =>
        run.Get(_operations).Length > 0 || run.Get(_producer) || run.Get(_consumer);

    private List<(AclResource Kind, string Name, AclPattern Pattern)> ResourcesOf(Invocation run)
    {
        var pattern = run.Get(_prefixed) ? AclPattern.Prefixed : AclPattern.Literal;
        List<(AclResource Kind, string Name, AclPattern Pattern)> resources =
        [
            .. run.Get(_topics).Select(name => (AclResource.Topic, name, pattern)),
            .. run.Get(_groups).Select(name => (AclResource.Group, name, pattern)),
            .. run.Get(_transactionalIds).Select(name => (AclResource.TransactionalId, name, pattern)),
        ];
        if (pattern == AclPattern.Prefixed && resources.Count == 0)
            throw run.UsageError("--prefixed needs a --topic, a --group or a --transactional-id.");
        if (run.Get(_cluster))
            resources.Add((AclResource.Cluster, AclRule.ClusterName, AclPattern.Literal));
        return resources;
    }

    /// <summary>
    /// Expands --producer and --consumer as kafka-acls does, so that either tool can remove ACLs added by the other.
    /// </summary>
    private List<AclOperation> ExpandOperations(Invocation run, AclResource kind)
    {
        List<AclOperation> operations = [.. run.Get(_operations)];
        if (run.Get(_producer) && kind is AclResource.Topic or AclResource.TransactionalId)
            operations.AddRange(AclOperation.Write, AclOperation.Describe);
        if (run.Get(_producer) && kind == AclResource.Topic)
            operations.Add(AclOperation.Create);
        if (run.Get(_consumer) && kind is AclResource.Topic or AclResource.Group)
            operations.Add(AclOperation.Read);
        if (run.Get(_consumer) && kind == AclResource.Topic)
            operations.Add(AclOperation.Describe);
        return operations.Count > 0
            ? operations
            : throw run.UsageError($"No operation is specified for the {ToKebabCase(kind)}.");
    }
}
