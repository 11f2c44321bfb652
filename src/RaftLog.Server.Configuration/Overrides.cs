using System.Globalization;

namespace RaftLog.Server.Configuration;

/// <summary>Applies environment and command-line overrides on top of the file's values.</summary>
internal sealed class Overrides(IReadOnlyList<ConfigKey> root, ConfigNode tree, ConfigErrors errors)
{
    private const string Prefix = VariableNames.Product + VariableNames.Separator;

    private readonly HashSet<string> _applied = new(StringComparer.Ordinal);
    private readonly List<(ConfigNode Value, string Meant)> _misspelt = [];

    /// <summary>Applies every variable that starts with <c>RAFTLOG__</c>. Names are case-insensitive.</summary>
    public void ApplyEnvironment(IEnumerable<KeyValuePair<string, string>> variables)
    {
        var order = 0;
        foreach (var (name, value) in variables.OrderBy(v => v.Key, StringComparer.Ordinal))
        {
            var origin = new ConfigOrigin(OriginKind.Environment, ++order, 0, name);
            var segments = name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
                ? name[Prefix.Length..].Split(VariableNames.Separator)
                : [];
            var isKnown = segments.Length > 0 && Find(root, segments[0], isEnvironment: true) is not null;
            if (!isKnown && VariableNames.FindIntended(root, name) is { } intended)
            {
                // Kubernetes sets RAFTLOG_ADMIN_PORT=tcp://10.0.0.1:9644 for a service that is called raftlog-admin.
                if (!value.Contains("://", StringComparison.Ordinal))
                    _misspelt.Add((ConfigNode.Override(origin, value), intended));
            }
            else if (segments.Length > 0)
            {
                Apply(segments, ConfigNode.Override(origin, value), isEnvironment: true);
            }
        }
    }

    /// <summary>Applies <c>key=value</c> settings in order; the last value for a key wins.</summary>
    public void ApplySettings(IEnumerable<string> settings)
    {
        var order = 0;
        foreach (var setting in settings)
        {
            var equals = setting.IndexOf('=');
            var origin = new ConfigOrigin(OriginKind.CommandLine, ++order, 0, "--set " + WithoutSecret(setting));
            if (equals <= 0)
                errors.Add(origin, "", "expected key=value");
            else
                Apply(
                    setting[..equals].Split('.'),
                    ConfigNode.Override(origin, setting[(equals + 1)..]),
                    isEnvironment: false
                );
        }
    }

    /// <summary>Applies one value that was translated from another setting at <paramref name="origin"/>.</summary>
    public void Apply(string key, string value, ConfigOrigin origin) =>
        Apply(key.Split('.'), ConfigNode.Scalar(origin, value), isEnvironment: false);

    /// <summary>
    /// Applies a section of an application's configuration. Its keys are colon-separated and case-insensitive.
    /// </summary>
    public void ApplySection(string section, IEnumerable<KeyValuePair<string, string>> keys)
    {
        var order = 0;
        foreach (var (key, value) in keys)
        {
            var origin = new ConfigOrigin(OriginKind.Environment, ++order, 0, $"{section}:{key}");
            Apply(key.Split(':'), ConfigNode.Override(origin, value), isEnvironment: true);
        }
    }

    /// <summary>
    /// Reports variables that name a key with the wrong separators and would have changed its value. Call this last: a
    /// script may use such a variable itself and pass the value on through a valid override or the file.
    /// </summary>
    public void ReportMisspeltVariables()
    {
        foreach (var (value, intended) in _misspelt)
        {
            var key = intended[Prefix.Length..];
            if (_applied.Contains(VariableNames.Normalize(key)) || Find(key)?.Text == value.Text)
                continue;
            errors.Add(
                value.Origin,
                "",
                $"is not recognized; did you mean {intended}? Separate the parts with two underscores"
            );
        }
    }

    /// <summary>
    /// Formats a setting for error messages, which are logged. Omits a value that may be a password, even if its key is
    /// misspelled.
    /// </summary>
    private static string WithoutSecret(string setting)
    {
        var end = setting.AsSpan().IndexOfAny('=', ':', ' ');
        if (end <= 0)
            return setting;
        var key = setting[..end];
        return SecretKeys.Contains(key) ? key : setting;
    }

    /// <summary>
    /// Looks up an environment variable's name, without the prefix, in the configuration tree. Returns null if that
    /// setting is absent.
    /// </summary>
    private ConfigNode? Find(string key)
    {
        var node = tree;
        foreach (var segment in key.Split(VariableNames.Separator))
        {
            var below = int.TryParse(segment, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                ? node.Items.GetValueOrDefault(index)
                : node
                    .Children.FirstOrDefault(child =>
                        VariableNames.Normalize(child.Key) == VariableNames.Normalize(segment)
                    )
                    .Value;
            if (below is null)
                return null;
            node = below;
        }

        return node;
    }

    /// <summary>
    /// Walks the key table and the tree one path segment at a time, and stores the value at the last segment.
    /// </summary>
    private void Apply(string[] segments, ConfigNode value, bool isEnvironment)
    {
        _applied.Add(VariableNames.Normalize(string.Concat(segments)));
        var keys = root;
        var parent = tree;
        var path = "";
        for (var i = 0; i < segments.Length; i++)
        {
            var key = Find(keys, segments[i], isEnvironment);
            path = Join(path, key?.Name ?? Display(segments[i], isEnvironment));
            if (key is null)
            {
                var hint = DottedKeys.HintFor(string.Join('.', segments[i..]), value.Text, keys)
                    ?? Suggestion.Hint(Display(segments[i], isEnvironment), Names(keys));
                if (i == 0 && hint is "" && value.Origin.Text.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
                    hint = "; if it configures a .NET application's client, unset it for the broker";
                errors.AddUnknownKey(value.Origin, Rest(path, segments, i, isEnvironment), hint);
                return;
            }

            var isLast = i == segments.Length - 1;
            if (isLast || key.Shape is KeyShape.Value or KeyShape.NotSupported)
            {
                Put(parent, key, isLast, path, value);
                return;
            }

            if (key.Shape == KeyShape.Words)
            {
                // Application configuration delivers a list one indexed item at a time.
                var wordPath = Rest(path, segments, i, isEnvironment);
                if (
                    i == segments.Length - 2
                    && int.TryParse(segments[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out var at)
                )
                    Enter(parent, key.Name, RawKind.List, path, value.Origin).Items[at] = value;
                else
                    errors.Add(value.Origin, wordPath, $"'{segments[i + 1]}' is not a list index (0, 1, ...)");
                return;
            }

            if (key.Shape == KeyShape.KafkaConfigs)
            {
                var config = KafkaConfigName(segments[(i + 1)..], isEnvironment);
                Enter(parent, key.Name, RawKind.Mapping, path, value.Origin).Children[config] = value;
                return;
            }

            keys = key.Children;
            if (key.Shape == KeyShape.Section)
            {
                parent = Enter(parent, key.Name, RawKind.Mapping, path, value.Origin);
                continue;
            }

            // A list: the next segment is the item's index.
            i++;
            var itemPath = Join(path, segments[i]);
            if (!TryReadIndex(segments, i, itemPath, keys, value.Origin, out var index))
                return;
            parent = EnterItem(
                Enter(parent, key.Name, RawKind.List, path, value.Origin),
                index,
                itemPath,
                value.Origin
            );
            path = itemPath;
        }
    }

    private bool TryReadIndex(
        string[] segments,
        int at,
        string path,
        IReadOnlyList<ConfigKey> keys,
        ConfigOrigin origin,
        out int index
    )
    {
        var isNumber = int.TryParse(segments[at], NumberStyles.None, CultureInfo.InvariantCulture, out index);
        var isLast = at == segments.Length - 1;
        if (!isNumber)
            errors.Add(origin, path, $"'{segments[at]}' is not a list index (0, 1, ...)");
        else if (isLast)
            errors.Add(origin, path, "is a section, not a value" + SectionHint(keys));
        return isNumber && !isLast;
    }

    private void Put(ConfigNode parent, ConfigKey key, bool isLast, string path, ConfigNode value)
    {
        if (!isLast && key.Shape == KeyShape.Value)
            errors.Add(value.Origin, path, "is a value and has no subkeys");
        else if (key.Shape is KeyShape.Section or KeyShape.KafkaConfigs)
            errors.Add(value.Origin, path, "is a section, not a value" + SectionHint(key.Children));
        else
            parent.Children[key.Name] = value;
    }

    /// <summary>
    /// Returns the child section or list, creating it if missing. A node of the wrong kind is reported and replaced.
    /// </summary>
    private ConfigNode Enter(ConfigNode parent, string name, RawKind kind, string path, ConfigOrigin origin)
    {
        parent.Children.TryGetValue(name, out var child);
        var entered = Usable(child, kind, path, origin);
        parent.Children[name] = entered;
        return entered;
    }

    private ConfigNode EnterItem(ConfigNode list, int index, string path, ConfigOrigin origin)
    {
        list.Items.TryGetValue(index, out var child);
        var entered = Usable(child, RawKind.Mapping, path, origin);
        list.Items[index] = entered;
        return entered;
    }

    private ConfigNode Usable(ConfigNode? child, RawKind kind, string path, ConfigOrigin origin)
    {
        if (child?.Kind == kind)
            return child;
        if (child is not null && child.Kind != RawKind.Null)
        {
            errors.Add(child.Origin, path, $"expected {kind.Describe()}, found {child.Kind.Describe()}");
        }

        return kind == RawKind.List ? ConfigNode.List(origin) : ConfigNode.Mapping(origin);
    }

    private static ConfigKey? Find(IReadOnlyList<ConfigKey> keys, string segment, bool isEnvironment) =>
        keys.FirstOrDefault(k =>
            k.Name.Equals(segment, isEnvironment ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal)
        );

    /// <summary>Shell variable names cannot contain dots, so they spell Kafka config names with underscores.</summary>
    private static string KafkaConfigName(string[] segments, bool isEnvironment) =>
        isEnvironment ? string.Join('.', segments).ToLowerInvariant().Replace('_', '.') : string.Join('.', segments);

    private static string Display(string segment, bool isEnvironment) =>
        isEnvironment ? segment.ToLowerInvariant() : segment;

    private static string Rest(string path, string[] segments, int from, bool isEnvironment) =>
        string.Join('.', [path, .. segments[(from + 1)..].Select(s => Display(s, isEnvironment))]);

    private static string[] Names(IReadOnlyList<ConfigKey> keys) =>
        [.. keys.Where(k => k.Shape != KeyShape.NotSupported).Select(k => k.Name)];

    private static string SectionHint(IReadOnlyList<ConfigKey> keys) =>
        keys.Count == 0 ? "" : "; set one of its keys: " + string.Join(", ", Names(keys));

    private static string Join(string path, string segment) => path.Length == 0 ? segment : $"{path}.{segment}";
}
