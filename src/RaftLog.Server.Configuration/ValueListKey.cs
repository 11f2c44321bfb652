namespace RaftLog.Server.Configuration;

/// <summary>
/// A key whose value is a list of distinct values. It also accepts one comma-separated string.
/// </summary>
internal sealed class ValueListKey<TOwner, T>(string name, ValueType<T> type, Func<TOwner, List<T>> get, string doc)
    : ConfigKey<TOwner>(name, doc)
{
    public bool AllowsEmpty { get; init; }

    public override KeyShape Shape => KeyShape.Words;

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors)
    {
        if (node.Kind == RawKind.Null)
            return;
        if (node.Kind == RawKind.Mapping || node.Items.Values.Any(static item => item.Kind != RawKind.Scalar))
        {
            errors.Add(node.Origin, path, $"expected a list in which each item is {type.Label}");
            return;
        }

        var values = new List<T>();
        foreach (
            var text in node.Kind == RawKind.List
                ? node.Items.Values.Select(static item => item.Text)
                : node.Text.Split(',')
        )
        {
            if (type.TryParse(text.Trim(), out var value, out var problem))
                values.Add(value);
            else
                errors.Add(node.Origin, path, problem);
        }

        var list = get(owner);
        list.Clear();
        list.AddRange(values);
        if (errors.IsValid(path) && ProblemWith(list) is { } wrong)
            errors.Add(node.Origin, path, wrong);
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
                $"[{string.Join(", ", get(owner).Select(type.Format))}]",
                type.Bounds ?? "",
                Doc,
                $$"""{ "type": ["array", "string"], "items": {{type.JsonSchema}}, "minItems": {{(AllowsEmpty ? 0 : 1)}}, "uniqueItems": true }"""
            )
        );

    private string? ProblemWith(List<T> values)
    {
        if (values.Count == 0 && !AllowsEmpty)
            return $"needs at least one of {type.Bounds}";
        if (values.Distinct().Count() < values.Count)
            return "contains a duplicate";
        return values.Select(type.ProblemWith).FirstOrDefault(static problem => problem is not null);
    }
}
