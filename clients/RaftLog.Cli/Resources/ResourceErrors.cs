using RaftLog.Admin.Yaml;

namespace RaftLog.Cli.Resources;

/// <summary>Reads the nodes of a resource file, and collects all errors with their positions.</summary>
internal sealed class ResourceErrors : IYamlErrors
{
    private readonly List<(ConfigOrigin? Origin, string Text)> _errors = [];

    internal List<string> InReadingOrder =>
        [.. _errors.OrderBy(static each => each.Origin).Select(static each => each.Text)];

    public void Add(ConfigOrigin? origin, string path, string problem) =>
        _errors.Add((origin, $"{origin?.Text}: {(path.Length == 0 ? "" : $"{path}: ")}{problem}"));

    public bool MayBeSecret(string path) => path.Contains("password", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a mapping's children. A key without a value counts as an empty mapping.</summary>
    internal OrderedDictionary<string, ConfigNode> Mapping(ConfigNode? node, string path)
    {
        if (node is { Kind: RawKind.Scalar or RawKind.List })
            Add(node.Origin, path, $"expected a section of keys, found {node.Kind.Describe()}");
        return node?.Children ?? [];
    }

    /// <summary>Like <see cref="Mapping"/>, for a fixed set of keys.</summary>
    internal OrderedDictionary<string, ConfigNode> Fields(ConfigNode node, string path, params string[] keys)
    {
        var children = Mapping(node, path);
        foreach (var (key, child) in children.Where(each => !keys.Contains(each.Key)))
        {
            // The key may be a value that lacks the space after its colon, and that value may be a password.
            var shown = key.Split(':')[0];
            var hint = Spelling.Closest(shown, keys) is { } close
                ? $"did you mean {close}?"
                : $"expected {string.Join(", ", keys)}";
            Add(child.Origin, path.Length == 0 ? shown : $"{path}.{shown}", $"unknown key; {hint}");
        }

        return children;
    }

    internal IEnumerable<(ConfigNode Node, string Path)> Items(ConfigNode node, string path)
    {
        if (node.Kind != RawKind.List)
            Add(node.Origin, path, $"expected a list, found {node.Kind.Describe()}");
        return node.Items.Select(each => (each.Value, $"{path}.{each.Key}"));
    }

    /// <summary>Parses a value. Returns the default if the key is absent or the value is invalid.</summary>
    /// <param name="node">The value; null if its key is absent.</param>
    /// <param name="parse">Throws a <see cref="FormatException"/> whose message completes "must be".</param>
    internal T? Value<T>(ConfigNode? node, string path, Func<string, T> parse)
    {
        try
        {
            if (node is { Kind: RawKind.Scalar })
                return parse(node.Text);
            if (node is not null)
                Add(node.Origin, path, $"expected a value, found {node.Kind.Describe()}");
        }
        catch (FormatException e)
        {
            Add(
                node?.Origin,
                path,
                MayBeSecret(path) ? $"must be {e.Message}" : $"is '{node?.Text}', but must be {e.Message}"
            );
        }

        return default;
    }
}
