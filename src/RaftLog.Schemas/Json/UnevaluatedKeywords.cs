namespace RaftLog.Schemas.Json;

/// <summary>
/// Rewrites <c>unevaluatedProperties</c> as <c>additionalProperties</c>, and <c>unevaluatedItems</c> as <c>items</c>.
/// That is possible if only <c>allOf</c> and <c>$ref</c> contribute, so that the evaluated names do not depend on the
/// value.
/// </summary>
internal sealed class UnevaluatedKeywords
{
    private readonly Dictionary<Subschema, (Subschema? Properties, Subschema? Items)> _pending = [];

    internal void Add(Subschema owner, Subschema? properties, Subschema? items)
    {
        if ((properties ?? items) is not null)
            _pending[owner] = (properties, items);
    }

    internal void Rewrite(WorkBudget budget)
    {
        // Build all replacements before attaching any, so that each sees the schemas as they were written.
        foreach (
            var (owner, replacement) in _pending.Keys.Select(owner => (owner, ReplacementFor(owner, budget))).ToList()
        )
            owner.AllOf = [.. owner.AllOf, replacement];
    }

    private Subschema ReplacementFor(Subschema owner, WorkBudget budget)
    {
        var parts = new Conjunction([owner], budget).Parts;
        if (parts.Any(static part => part.Contains is not null || part.InPlace.Count() > part.AllOf.Count))
            return new Subschema
            {
                Unsupported = "unevaluatedProperties or unevaluatedItems together with alternatives",
            };
        budget.Spend(parts.Sum(static part => part.PrefixItems.Count + part.PatternProperties.Count));
        var inner = parts.Where(part => part != owner).Select(_pending.GetValueOrDefault).ToList();
        var evaluatesProperties =
            parts.Any(static part => part.AdditionalProperties is not null)
            || inner.Exists(static each => each.Properties is not null);
        var evaluatesItems =
            parts.Any(static part => part.Items is not null) || inner.Exists(static each => each.Items is not null);
        return new Subschema
        {
            Properties = parts
                .SelectMany(static part => part.Properties.Keys)
                .Select(budget.SpendOn)
                .Distinct()
                .ToDictionary(static name => name, static _ => Subschema.Anything),
            PatternProperties =
            [
                .. parts
                    .SelectMany(static part => part.PatternProperties)
                    .Select(static each => (each.Pattern, Subschema.Anything)),
            ],
            AdditionalProperties = evaluatesProperties ? null : _pending[owner].Properties,
            PrefixItems = [.. Enumerable.Repeat(Subschema.Anything, parts.Max(static part => part.PrefixItems.Count))],
            Items = evaluatesItems ? null : _pending[owner].Items,
        };
    }
}
