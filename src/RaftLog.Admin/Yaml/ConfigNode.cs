namespace RaftLog.Admin.Yaml;

/// <summary>An untyped configuration node (scalar, mapping or list) with its source location.</summary>
internal sealed class ConfigNode
{
    private ConfigNode(RawKind kind, ConfigOrigin origin, string text)
    {
        Kind = kind;
        Origin = origin;
        Text = text;
    }

    public RawKind Kind { get; }

    /// <summary>The location of this value's key, or of the list item itself.</summary>
    public ConfigOrigin Origin { get; }

    public string Text { get; }

    /// <summary>The keys of a mapping, in the order written.</summary>
    public OrderedDictionary<string, ConfigNode> Children { get; } = new(StringComparer.Ordinal);

    /// <summary>The items of a list by index; overrides may leave gaps, which the binder reports.</summary>
    public SortedDictionary<int, ConfigNode> Items { get; } = [];

    /// <summary>Returns a copy with the same kind and text, but no children.</summary>
    public ConfigNode WithoutContent(ConfigOrigin origin) => new(Kind, origin, Text);

    /// <summary>Replaces each scalar below this node. The function gets its path and its node.</summary>
    public void ReplaceScalars(Func<string, ConfigNode, ConfigNode> replace, string prefix = "")
    {
        foreach (var (name, child) in Children.ToList())
            Children[name] = Replaced(prefix + name, child);
        foreach (var (index, item) in Items.ToList())
            Items[index] = Replaced($"{prefix}{index}", item);

        ConfigNode Replaced(string path, ConfigNode node)
        {
            node.ReplaceScalars(replace, path + ".");
            return node.Kind == RawKind.Scalar ? replace(path, node) : node;
        }
    }

    public static ConfigNode Null(ConfigOrigin origin) => new(RawKind.Null, origin, "");

    public static ConfigNode Scalar(ConfigOrigin origin, string text) => new(RawKind.Scalar, origin, text);

    public static ConfigNode Mapping(ConfigOrigin origin) => new(RawKind.Mapping, origin, "");

    public static ConfigNode List(ConfigOrigin origin) => new(RawKind.List, origin, "");

    /// <summary>
    /// Creates a node for an environment or command-line value. An empty string and <c>null</c> both mean null.
    /// </summary>
    public static ConfigNode Override(ConfigOrigin origin, string text) =>
        text.Length == 0 || text == "null" ? Null(origin) : Scalar(origin, text);
}

internal enum RawKind
{
    Null,
    Scalar,
    Mapping,
    List,
}

internal static class RawKindNames
{
    public static string Describe(this RawKind kind) =>
        kind switch
        {
            RawKind.Null => "nothing",
            RawKind.Scalar => "a value",
            RawKind.Mapping => "a section of keys",
            RawKind.List => "a list",
            _ => kind.ToString(),
        };
}
