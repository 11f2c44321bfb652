namespace RaftLog.Server.Configuration;

/// <summary>
/// A key whose value is a list of names. Its single-string form uses semicolons, because names may contain commas.
/// </summary>
internal sealed class NamesKey<TOwner>(string name, Func<TOwner, List<string>> get, string doc)
    : ConfigKey<TOwner>(name, doc)
{
    public override KeyShape Shape => KeyShape.Words;

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors)
    {
        if (node.Kind == RawKind.Null)
            return;
        if (node.Kind == RawKind.Mapping || node.Items.Values.Any(static item => item.Kind != RawKind.Scalar))
        {
            errors.Add(node.Origin, path, "expected a list of names");
            return;
        }

        var names =
            node.Kind == RawKind.List
                ? node.Items.Values.Select(static item => item.Text)
                : node.Text.Split(';', StringSplitOptions.RemoveEmptyEntries);
        var list = get(owner);
        list.Clear();
        list.AddRange(names.Select(static name => name.Trim()));
        if (ProblemWith(list) is { } problem)
            errors.Add(node.Origin, path, problem);
    }

    public override void Check(TOwner owner, string path, ConfigErrors errors)
    {
        if (ProblemWith(get(owner)) is { } problem)
            errors.Add(path, problem);
    }

    public override void Describe(TOwner owner, string path, Action<KeyDescription> visit) =>
        visit(
            new KeyDescription(
                path,
                KeyShape.Value,
                $"[{string.Join(", ", get(owner))}]",
                "",
                Doc,
                """{ "type": ["array", "string", "null"], "items": { "type": "string" } }"""
            )
        );

    private static string? ProblemWith(List<string> names) =>
        names.Exists(string.IsNullOrWhiteSpace) ? "has an empty name" : null;
}
