namespace RaftLog.Server.Configuration;

/// <summary>
/// One key of the configuration. The tree of keys is used for binding, unknown-key detection, overrides and the
/// reference documentation.
/// </summary>
internal abstract class ConfigKey(string name, string doc)
{
    public string Name => name;

    /// <summary>The key's description in the reference documentation, in one or two sentences.</summary>
    public string Doc => doc;

    public abstract KeyShape Shape { get; }

    /// <summary>The keys of a section, or of each item of a list.</summary>
    public virtual IReadOnlyList<ConfigKey> Children => [];
}

internal enum KeyShape
{
    Value,

    /// <summary>Several values, as indexed items or one delimited string.</summary>
    Words,

    /// <summary>A fixed set of keys.</summary>
    Section,

    /// <summary>Numbered items, each with a fixed set of keys.</summary>
    List,

    /// <summary>Kafka's config names, which contain dots, each with a value.</summary>
    KafkaConfigs,

    /// <summary>A recognized key for a feature that this version does not support.</summary>
    NotSupported,
}

/// <summary>A key together with the type that holds its value.</summary>
internal abstract class ConfigKey<TOwner>(string name, string doc) : ConfigKey(name, doc)
{
    public bool IsRequired { get; init; }

    /// <summary>Binds the configured value. If it is invalid, reports an error and keeps the default.</summary>
    public abstract void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors);

    /// <summary>Reports out-of-bounds values in an object built in code.</summary>
    public abstract void Check(TOwner owner, string path, ConfigErrors errors);

    /// <summary>
    /// Calls <paramref name="visit"/> for this key and its descendants, taking the defaults from
    /// <paramref name="owner"/>.
    /// </summary>
    public abstract void Describe(TOwner owner, string path, Action<KeyDescription> visit);

    /// <summary>
    /// Calls <paramref name="visit"/> with the path and the value in <paramref name="owner"/> of this key or its
    /// descendants.
    /// </summary>
    public virtual void List(TOwner owner, string path, Action<string, string> visit) =>
        Describe(owner, path, key => visit(key.Path, key.Default ?? ""));

    /// <summary>
    /// Binds a mapping's children to the owner's <paramref name="keys"/>, and reports unknown and missing keys.
    /// </summary>
    public static void BindAll(
        IReadOnlyList<ConfigKey<TOwner>> keys,
        TOwner owner,
        ConfigNode mapping,
        string path,
        ConfigErrors errors
    )
    {
        foreach (var (name, child) in mapping.Children)
        {
            var key = keys.FirstOrDefault(k => k.Name == name);
            var childPath = Join(path, name);
            errors.SetOrigin(childPath, child.Origin);
            if (key is not null)
                key.Bind(owner, child, childPath, errors);
            else if (FollowsPassword(mapping, child))
                errors.Add(child.Origin, path, "unknown key after the password; quote a password that has a comma");
            else
                errors.AddUnknownKey(
                    child.Origin,
                    childPath,
                    DottedKeys.HintFor(name, child.Text, keys) ?? Suggestion.Hint(name, NamesOf(keys))
                );
        }

        foreach (var key in keys)
        {
            if (key.IsRequired && !mapping.Children.ContainsKey(key.Name))
                errors.Add(mapping.Origin, Join(path, key.Name), "is required");
        }
    }

    public static string Join(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    /// <summary>
    /// True if a key follows a password, and so may be part of it. In <c>{ password: a,b }</c>, YAML reads the rest of
    /// the password as a key.
    /// </summary>
    private static bool FollowsPassword(ConfigNode mapping, ConfigNode child) =>
        mapping.Children.GetValueOrDefault("password")?.Origin is { Source: OriginKind.File } password
        && child.Origin.Source == OriginKind.File
        && child.Origin.Line == password.Line
        && child.Origin.Column > password.Column;

    private static string[] NamesOf(IReadOnlyList<ConfigKey<TOwner>> keys) =>
        [.. keys.Where(k => k.Shape != KeyShape.NotSupported).Select(k => k.Name)];
}

/// <summary>A key as the reference documentation shows it.</summary>
/// <param name="Path">The full path, with <c>N</c> for an index: <c>listeners.N.port</c>.</param>
/// <param name="Shape">The structure of the value.</param>
/// <param name="Default">The default in configuration syntax; null for a required key.</param>
/// <param name="Bounds">A description of the allowed values; empty if the key's description covers them.</param>
/// <param name="Doc">The key's description, in one or two sentences.</param>
/// <param name="JsonSchema">
/// The JSON schema of the value. For a list, the schema of its single-string form, if any.
/// </param>
internal sealed record KeyDescription(
    string Path,
    KeyShape Shape,
    string? Default,
    string Bounds,
    string Doc,
    string JsonSchema
);

/// <summary>A key with one value.</summary>
internal sealed class ValueKey<TOwner, TValue>(
    string name,
    ValueType<TValue> type,
    Func<TOwner, TValue> get,
    Action<TOwner, TValue> set,
    string doc
) : ConfigKey<TOwner>(name, doc)
{
    public override KeyShape Shape => KeyShape.Value;

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors)
    {
        switch (node.Kind)
        {
            case RawKind.Null when type.AllowsNull:
                set(owner, default!); // Only a type whose TValue is nullable allows null.
                break;
            case RawKind.Null:
                errors.Add(node.Origin, path, "needs a value: " + type.Label);
                break;
            case RawKind.Scalar when type.TryParse(node.Text, out var value, out var problem):
                set(owner, value);
                break;
            case RawKind.Scalar:
                _ = type.TryParse(node.Text, out _, out var parseError);
                errors.Add(node.Origin, path, parseError);
                break;
            default:
                errors.Add(node.Origin, path, $"expected {type.Label}, found {node.Kind.Describe()}");
                break;
        }
    }

    public override void Check(TOwner owner, string path, ConfigErrors errors)
    {
        if (type.ProblemWith(get(owner)) is { } problem)
            errors.Add(path, problem);
    }

    public override void Describe(TOwner owner, string path, Action<KeyDescription> visit) =>
        visit(
            new KeyDescription(
                path,
                Shape,
                IsRequired ? null : type.Format(get(owner)),
                type.Bounds ?? "",
                Doc,
                type.JsonSchema
            )
        );

    public override void List(TOwner owner, string path, Action<string, string> visit) =>
        visit(path, type.Format(get(owner)));
}

/// <summary>A key with a fixed set of keys below it.</summary>
internal sealed class SectionKey<TOwner, TSection>(
    string name,
    Func<TOwner, TSection> get,
    string doc,
    params ConfigKey<TSection>[] keys
) : ConfigKey<TOwner>(name, doc)
{
    public override KeyShape Shape => KeyShape.Section;

    public override IReadOnlyList<ConfigKey> Children => keys;

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors)
    {
        if (node.Kind == RawKind.Null)
            return;
        if (node.Kind == RawKind.Mapping)
            ConfigKey<TSection>.BindAll(keys, get(owner), node, path, errors);
        else
            errors.Add(node.Origin, path, $"expected a section of keys, found {node.Kind.Describe()}");
    }

    public override void Check(TOwner owner, string path, ConfigErrors errors)
    {
        foreach (var key in keys)
            key.Check(get(owner), Join(path, key.Name), errors);
    }

    public override void Describe(TOwner owner, string path, Action<KeyDescription> visit)
    {
        visit(new KeyDescription(path, Shape, "", "", Doc, ""));
        foreach (var key in keys)
        {
            if (key.Shape != KeyShape.NotSupported)
                key.Describe(get(owner), Join(path, key.Name), visit);
        }
    }

    public override void List(TOwner owner, string path, Action<string, string> visit)
    {
        foreach (var key in keys)
            key.List(get(owner), Join(path, key.Name), visit);
    }
}

/// <summary>A key with numbered items below it.</summary>
internal sealed class ListKey<TOwner, TItem>(
    string name,
    Func<TOwner, List<TItem>> get,
    string doc,
    params ConfigKey<TItem>[] keys
) : ConfigKey<TOwner>(name, doc)
    where TItem : new()
{
    public override KeyShape Shape => KeyShape.List;

    public override IReadOnlyList<ConfigKey> Children => keys;

    public int ItemsMin { get; init; }

    /// <summary>
    /// The number of items in the default list. An override may add an item after the default items without defining
    /// them again.
    /// </summary>
    public int ItemsByDefault { get; init; }

    /// <summary>Describes an item in the error for one that is not a section.</summary>
    public string ItemForm { get; init; } = "a section of keys";

    /// <summary>Parses the whole list from one string; null if the list has no such form.</summary>
    public Func<string, (List<TItem>? Items, string Problem)>? ReadText { get; init; }

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors)
    {
        switch (node.Kind)
        {
            case RawKind.Null:
                break;
            case RawKind.List:
                BindItems(get(owner), node, path, errors);
                break;
            case RawKind.Scalar when ReadText is not null:
                var (items, problem) = ReadText(node.Text);
                if (items is null)
                    errors.Add(node.Origin, path, problem);
                else
                    Replace(get(owner), items);
                break;
            default:
                errors.Add(node.Origin, path, $"expected a list, found {node.Kind.Describe()}");
                break;
        }
    }

    public override void Check(TOwner owner, string path, ConfigErrors errors)
    {
        var items = get(owner);
        for (var i = 0; i < items.Count; i++)
        {
            foreach (var key in keys)
                key.Check(items[i], $"{path}.{i}.{key.Name}", errors);
        }
    }

    public override void Describe(TOwner owner, string path, Action<KeyDescription> visit)
    {
        var textForm = ReadText is null ? "" : """{ "type": "string" }""";
        visit(new KeyDescription(path, Shape, "", "", Doc, textForm));
        foreach (var key in keys)
        {
            if (key.Shape != KeyShape.NotSupported)
                key.Describe(new TItem(), Join(path + ".N", key.Name), visit);
        }
    }

    public override void List(TOwner owner, string path, Action<string, string> visit)
    {
        foreach (var (index, item) in get(owner).Index())
        {
            foreach (var key in keys)
                key.List(item, $"{path}.{index}.{key.Name}", visit);
        }
    }

    private void BindItems(List<TItem> list, ConfigNode node, string path, ConfigErrors errors)
    {
        if (node.Items.Count < ItemsMin)
            errors.Add(node.Origin, path, $"needs at least {ItemsMin} item");

        var bound = new List<TItem>();
        foreach (var (index, itemNode) in node.Items)
        {
            var itemPath = $"{path}.{index}";
            errors.SetOrigin(itemPath, itemNode.Origin);
            while (bound.Count < index && bound.Count < ItemsByDefault)
                bound.Add(new TItem());
            if (index != bound.Count)
            {
                errors.Add(
                    itemNode.Origin,
                    itemPath,
                    $"there is no {path}.{bound.Count} before it; number items from 0 without gaps"
                );
                return;
            }

            var item = new TItem();
            bound.Add(item);
            if (itemNode.Kind == RawKind.Mapping)
                ConfigKey<TItem>.BindAll(keys, item, itemNode, itemPath, errors);
            else
                errors.Add(itemNode.Origin, itemPath, $"expected {ItemForm}, found {itemNode.Kind.Describe()}");
        }

        Replace(list, bound);
    }

    private static void Replace(List<TItem> list, List<TItem> items)
    {
        list.Clear();
        list.AddRange(items);
    }
}

/// <summary>A recognized but unsupported key. It is rejected with a reason and omitted from the reference.</summary>
internal sealed class NotSupportedKey<TOwner>(string name, string reason) : ConfigKey<TOwner>(name, reason)
{
    public override KeyShape Shape => KeyShape.NotSupported;

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors) =>
        errors.Add(node.Origin, path, "unknown key; " + Doc);

    public override void Check(TOwner owner, string path, ConfigErrors errors)
    {
        // There is no property to check.
    }

    public override void Describe(TOwner owner, string path, Action<KeyDescription> visit)
    {
        // The reference documentation lists only supported keys.
    }
}
