namespace RaftLog.Server.Configuration;

/// <summary>
/// A key whose value is a list of distinct keywords from a fixed set. It also accepts one comma-separated string.
/// </summary>
internal sealed class EnumListKey<TOwner, T>(string name, OneOf<T> word, Func<TOwner, List<T>> get, string doc)
    : ConfigKey<TOwner>(name, doc)
    where T : struct, Enum
{
    public override KeyShape Shape => KeyShape.Words;

    public override void Bind(TOwner owner, ConfigNode node, string path, ConfigErrors errors)
    {
        if (node.Kind == RawKind.Null)
            return;
        if (node.Kind == RawKind.Mapping || node.Items.Values.Any(static item => item.Kind != RawKind.Scalar))
        {
            errors.Add(node.Origin, path, $"expected a list of these values: {word.Bounds}");
            return;
        }

        var words = new List<T>();
        foreach (
            var text in node.Kind == RawKind.List
                ? node.Items.Values.Select(static item => item.Text)
                : node.Text.Split(',')
        )
        {
            if (word.TryParse(text.Trim(), out var value, out var problem))
                words.Add(value);
            else
                errors.Add(node.Origin, path, problem);
        }

        var list = get(owner);
        list.Clear();
        list.AddRange(words);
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
                $"[{string.Join(", ", get(owner).Select(word.Format))}]",
                word.Bounds,
                Doc,
                $$"""{ "type": ["array", "string"], "items": {{word.JsonSchema}}, "minItems": 1, "uniqueItems": true }"""
            )
        );

    private string? ProblemWith(List<T> words)
    {
        if (words.Count == 0)
            return $"needs at least one of {word.Bounds}";
        if (words.Distinct().Count() < words.Count)
            return "contains a duplicate";
        return words.Select(word.ProblemWith).FirstOrDefault(static problem => problem is not null);
    }
}
