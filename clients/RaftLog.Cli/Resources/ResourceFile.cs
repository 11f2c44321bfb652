using System.Text.Json;
using RaftLog.Admin.Yaml;
using RaftLog.Cli.Quotas;

namespace RaftLog.Cli.Resources;

/// <summary>Parses the file of <c>cluster apply</c> (docs/operating/resources.md).</summary>
internal sealed class ResourceFile
{
    private readonly ResourceErrors _errors = new();

    private ResourceFile() { }

    internal static string KeyOf(ResourceKind kind) => JsonNamingPolicy.CamelCase.ConvertName(kind.ToString());

    /// <returns>The resources, which are incomplete if there are errors.</returns>
    internal static (ClusterResources Resources, List<string> Errors) Parse(string fileName, string text)
    {
        var file = new ResourceFile();
        var root = YamlReader.Read(fileName, text, file._errors);

        // The output of "cluster export -o json" and "-o yaml" has an envelope.
        if (
            root.Children.GetValueOrDefault("kind")?.Text == ClusterResources.Kind
            && root.Children.TryGetValue("item", out var item)
        )
            root = item;
        var resources = file.Read(root);
        if (!resources.Kinds.Any() && file._errors.InReadingOrder.Count == 0)
            file._errors.Add(root.Origin, "", "the file has no sections; 'raftlog cluster export' prints an example");
        return (resources, file._errors.InReadingOrder);
    }

    private static SaslMechanism ParseMechanism(string text) =>
        text.ToUpperInvariant() switch
        {
            "SCRAM-SHA-256" => SaslMechanism.ScramSha256,
            "SCRAM-SHA-512" => SaslMechanism.ScramSha512,
            _ => throw new FormatException("SCRAM-SHA-256 or SCRAM-SHA-512"),
        };

    private static string ParseVariable(string text) =>
        text.Length > 0 && text.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? text
            : throw new FormatException("the name of an environment variable");

    private static string ParseClusterName(string text) =>
        text == AclRule.ClusterName
            ? text
            : throw new FormatException($"{AclRule.ClusterName} for the cluster, or be left out");

    private static string ParsePrincipal(string text) =>
        text.Split(':', 2) is [{ Length: > 0 }, { Length: > 0 }]
            ? text
            : throw new FormatException("a type and a name, such as User:alice");

    /// <summary>Rejects the members that only a filter may have.</summary>
    private static T ParseAclPart<T>(string text)
        where T : struct, Enum
    {
        var words = Enum.GetValues<T>()
            .Where(static value => value.ToString() is not ("Unknown" or "Any" or "Match"))
            .ToList();
        var letters = string.Concat(text.Where(static c => c is not ('-' or '_')));
        return
            words.FindIndex(value => letters.Equals(value.ToString(), StringComparison.OrdinalIgnoreCase))
                is >= 0
                    and var index
            ? words[index]
            : throw new FormatException(
                $"one of {string.Join(", ", words.Select(static value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString())))}"
            );
    }

    private ClusterResources Read(ConfigNode root)
    {
        var sections = _errors.Fields(
            root,
            "",
            [.. Enum.GetValues<ResourceKind>().Select(KeyOf), ClusterResources.IncompleteKey]
        );
        return new()
        {
            BrokerDefaults = Section(ResourceKind.BrokerDefaults, ReadConfigs),
            Topics = Section(ResourceKind.Topics, (node, path) => ReadNamed(node, path, ReadTopic)),
            AreTopicsIncomplete = _errors.Value(
                sections.GetValueOrDefault(ClusterResources.IncompleteKey),
                ClusterResources.IncompleteKey,
                static text => bool.TryParse(text, out var flag) ? flag : throw new FormatException("true or false")
            ),
            Groups = Section(ResourceKind.Groups, (node, path) => ReadNamed(node, path, ReadGroup)),
            Users = Section(ResourceKind.Users, (node, path) => ReadNamed(node, path, ReadUser)),
            Acls = Section(ResourceKind.Acls, (node, path) =>
                _errors.Items(node, path).Select(each => ReadAcl(each.Node, each.Path)).Distinct().ToList()
            ),
            Quotas = Section(ResourceKind.Quotas, ReadQuotas),
        };

        // A file that was cut off after a section's key must not prune that whole section.
        T? Section<T>(ResourceKind kind, Func<ConfigNode, string, T> read)
            where T : class
        {
            var node = sections.GetValueOrDefault(KeyOf(kind));
            if (node is { Kind: RawKind.Null })
                _errors.Add(
                    node.Origin,
                    KeyOf(kind),
                    $"is empty; write {(kind >= ResourceKind.Acls ? "[]" : "{}")} for none, or remove the key to leave these resources alone"
                );
            return node is { Kind: not RawKind.Null } ? read(node, KeyOf(kind)) : null;
        }
    }

    private Dictionary<string, T> ReadNamed<T>(ConfigNode node, string path, Func<ConfigNode, string, T> read)
    {
        foreach (
            var (name, child) in node.Children.Where(each =>
                each.Key.Length == 0 || (path == "topics" && ClusterResources.IsReserved(each.Key))
            )
        )
            _errors.Add(
                child.Origin,
                $"{path}.{name}",
                name.Length == 0
                    ? "the name is empty"
                    : "names that begin with __ belong to the brokers; remove the topic"
            );
        return _errors
            .Mapping(node, path)
            .ToDictionary(static each => each.Key, each => read(each.Value, $"{path}.{each.Key}"));
    }

    private Dictionary<string, string> ReadConfigs(ConfigNode? node, string path) =>
        _errors
            .Mapping(node, path)
            .ToDictionary(
                static each => each.Key,
                each =>
                    each.Value.Kind == RawKind.List
                        ? string.Join(
                            ',',
                            _errors
                                .Items(each.Value, $"{path}.{each.Key}")
                                .Select(item => _errors.Value(item.Node, item.Path, Values.NotEmpty))
                        )
                        : _errors.Value(each.Value, $"{path}.{each.Key}", text => Units.ToKafkaValue(each.Key, text))
                            ?? ""
            );

    private TopicDefinition ReadTopic(ConfigNode node, string path)
    {
        var fields = _errors.Fields(node, path, "partitions", "replicationFactor", "configs");
        return new(
            _errors.Value(fields.GetValueOrDefault("partitions"), $"{path}.partitions", static text =>
                (int?)Values.ParseNumber(text, 1, int.MaxValue)
            ),
            _errors.Value(fields.GetValueOrDefault("replicationFactor"), $"{path}.replicationFactor", static text =>
                (short?)Values.ParseNumber(text, 1, short.MaxValue)
            ),
            ReadConfigs(fields.GetValueOrDefault("configs"), $"{path}.configs")
        );
    }

    private Dictionary<string, string> ReadGroup(ConfigNode node, string path) =>
        ReadConfigs(_errors.Fields(node, path, "configs").GetValueOrDefault("configs"), $"{path}.configs");

    private UserDefinition ReadUser(ConfigNode node, string path)
    {
        if (node.Children.Remove("password", out var password))
            _errors.Add(
                password.Origin,
                $"{path}.password",
                "a password must not be in this file; use passwordVariable or passwordFile"
            );
        var fields = _errors.Fields(node, path, "mechanisms", "passwordVariable", "passwordFile");
        List<SaslMechanism> mechanisms = fields.GetValueOrDefault("mechanisms") is { } list
            ?
            [
                .. _errors
                    .Items(list, $"{path}.mechanisms")
                    .Select(each => _errors.Value(each.Node, each.Path, ParseMechanism))
                    .Distinct(),
            ]
            : [SaslMechanism.ScramSha512];
        if (fields.GetValueOrDefault("mechanisms") is { Kind: RawKind.List, Items.Count: 0 } empty)
            _errors.Add(empty.Origin, $"{path}.mechanisms", "is empty; list SCRAM-SHA-256, SCRAM-SHA-512 or both");
        if (fields.ContainsKey("passwordVariable") && fields.TryGetValue("passwordFile", out var second))
            _errors.Add(second.Origin, $"{path}.passwordFile", "conflicts with passwordVariable; keep one of them");
        return new(
            mechanisms,
            _errors.Value(fields.GetValueOrDefault("passwordVariable"), $"{path}.passwordVariable", ParseVariable),
            _errors.Value(fields.GetValueOrDefault("passwordFile"), $"{path}.passwordFile", Values.NotEmpty)
        );
    }

    private AclRule ReadAcl(ConfigNode node, string path)
    {
        var fields = _errors.Fields(
            node,
            path,
            "principal",
            "permission",
            "operation",
            "resource",
            "name",
            "pattern",
            "host"
        );
        var resource = Required("resource", ParseAclPart<AclResource>);
        var name =
            resource == AclResource.Cluster
                ? Optional("name", ParseClusterName, AclRule.ClusterName)
                : Required("name", Values.NotEmpty);
        return new(
            Required("principal", ParsePrincipal) ?? "",
            Required("operation", ParseAclPart<AclOperation>),
            resource,
            name ?? ""
        )
        {
            Permission = Optional("permission", ParseAclPart<AclPermission>, AclPermission.Allow),
            Pattern = Optional("pattern", ParseAclPart<AclPattern>, AclPattern.Literal),
            Host = Optional("host", Values.NotEmpty, "*") ?? "",
        };

        T? Optional<T>(string key, Func<string, T> parse, T? otherwise) =>
            fields.TryGetValue(key, out var value) ? _errors.Value(value, $"{path}.{key}", parse) : otherwise;

        T? Required<T>(string key, Func<string, T> parse)
        {
            if (!fields.ContainsKey(key))
                _errors.Add(node.Origin, $"{path}.{key}", "is required");
            return Optional(key, parse, default);
        }
    }

    private Dictionary<QuotaEntity, Dictionary<string, double>> ReadQuotas(ConfigNode list, string listPath)
    {
        Dictionary<QuotaEntity, Dictionary<string, double>> quotas = [];
        foreach (var (node, path) in _errors.Items(list, listPath))
        {
            var fields = _errors.Fields(node, path, "user", "clientId", "ip", "limits");
            var entity = new QuotaEntity
            {
                User = ReadQuotaName(fields.GetValueOrDefault("user"), $"{path}.user"),
                ClientId = ReadQuotaName(fields.GetValueOrDefault("clientId"), $"{path}.clientId"),
                Address = ReadQuotaName(fields.GetValueOrDefault("ip"), $"{path}.ip"),
            };
            var limits = _errors
                .Mapping(fields.GetValueOrDefault("limits"), $"{path}.limits")
                .ToDictionary(
                    static each => each.Key,
                    each =>
                        _errors.Value(each.Value, $"{path}.limits.{each.Key}", text =>
                            QuotaCommandOptions.ParseQuota($"{each.Key}={text}").Value
                        )
                );
            if (fields.ContainsKey("ip") == (fields.ContainsKey("user") || fields.ContainsKey("clientId")))
                _errors.Add(node.Origin, path, "needs either ip, or user, clientId or both");
            else if (limits.Count == 0)
                _errors.Add(node.Origin, $"{path}.limits", "is required");
            else if (!quotas.TryAdd(entity, limits))
                _errors.Add(node.Origin, path, "repeats an earlier item's user, clientId or ip; merge their limits");
        }

        return quotas;
    }

    private QuotaName? ReadQuotaName(ConfigNode? node, string path)
    {
        if (node is not { Kind: RawKind.Mapping })
            return _errors.Value(node, path, static text => new QuotaName(Values.NotEmpty(text)));
        if (node.Children.Count != 1 || node.Children.GetValueOrDefault("default")?.Text != "true")
            _errors.Add(node.Origin, path, "must be a name, or { default: true }");
        return QuotaName.Default;
    }
}
