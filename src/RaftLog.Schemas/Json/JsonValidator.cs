using System.Text.Json;

namespace RaftLog.Schemas.Json;

/// <summary>Validates a value, and returns the first violation or null. <c>format</c> is an annotation.</summary>
/// <param name="budget">Bounds the work.</param>
/// <param name="startsAtRoot">
/// False if validation starts at any subschema, so that dynamic references are unknown.
/// </param>
internal sealed class JsonValidator(WorkBudget budget, bool startsAtRoot = false)
{
    /// <summary>The dynamic anchors of the subschemas that are being validated, the outermost first.</summary>
    private readonly List<IReadOnlyDictionary<string, Subschema>?> _scope = [];

    /// <param name="path">The location of the value.</param>
    /// <param name="evaluated">If the value is valid, receives the positions of its evaluated members or items.</param>
    /// <exception cref="SchemaException">
    /// The schema uses an unsupported feature, or the budget is exhausted.
    /// </exception>
    internal Violation? Validate(Subschema schema, JsonElement value, FieldPath path, HashSet<int>? evaluated = null)
    {
        budget.Spend(8);
        budget.SpendOnBytes(JsonText.SizeOf(value));
        if (
            (schema.Unsupported ?? (schema.DynamicRef is null || startsAtRoot ? null : "a dynamic reference")) is
            { } feature
        )
            throw new SchemaException($"{path}: the schema uses {feature}, which RaftLog cannot evaluate");
        HashSet<int>? own = evaluated is not null || schema.HasUnevaluated ? [] : null;
        _scope.Add(schema.DynamicAnchors);
        var violation = (CheckValue(schema, value, own) ?? CheckAlternatives(schema, value, own)) is { } problem
            ? new("INVALID_VALUE", path, problem)
            : InPlace(schema, value, own)
                .Select(part => Validate(part, value, path, own))
                .Concat(CheckChildren(schema, value, path, own))
                .FirstOrDefault(static violation => violation is not null);
        _scope.RemoveAt(_scope.Count - 1);
        if (violation is null)
            evaluated?.UnionWith(own ?? []);
        return violation;
    }

    internal bool IsValid(Subschema schema, JsonElement value, HashSet<int>? evaluated = null) =>
        Validate(schema, value, FieldPath.Root, evaluated) is null;

    private static JsonNumber Measure(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => JsonNumber.Of(value.ToString().EnumerateRunes().Count()),
            JsonValueKind.Array => JsonNumber.Of(value.GetArrayLength()),
            JsonValueKind.Object => JsonNumber.Of(JsonText.MembersOf(value).Count),
            _ => JsonNumber.Of(value),
        };

    private string? CheckValue(Subschema schema, JsonElement value, HashSet<int>? evaluated)
    {
        var type = JsonValues.TypeOf(value);
        if (schema.Types == JsonTypes.None)
            return "the schema does not allow this property or item";
        if (!schema.Types.HasFlag(type))
            return $"expected {JsonValues.Describe(schema.Types)}, but found {JsonText.Describe(value)}";
        if (schema.Values?.ContainsKey(JsonValues.KeyOf(value, budget)) == false)
            return $"{JsonText.Describe(value)} is not one of the allowed values";
        if (
            schema.Bounds.FirstOrDefault(bound => bound.AppliesTo.HasFlag(type) && !bound.Admits(Measure(value))) is
            { } violated
        )
            return $"{JsonText.Describe(value)} violates {violated}";
        return value.ValueKind switch
        {
            JsonValueKind.Number when schema.MultipleOf is { } divisor && !JsonNumber.Of(value).IsMultipleOf(divisor) =>
                $"{JsonText.Describe(value)} is not a multiple of {divisor}",
            JsonValueKind.String when schema.Pattern?.IsMatch(value.ToString(), budget) == false =>
                $"{JsonText.Describe(value)} does not match the pattern {schema.Pattern}",
            JsonValueKind.Object
                when schema.Required.Except(JsonText.MembersOf(value).Keys).FirstOrDefault() is { } missing =>
                $"the required property '{SchemaException.Clip(budget.SpendOn(missing))}' is missing",
            JsonValueKind.Object
                when schema.MetaSchema is { } draft && !JsonSchemaCompiler.IsSchema(value, draft, budget) =>
                "the object is not a valid JSON Schema",
            JsonValueKind.Array => CheckArray(schema, value, evaluated),
            _ => null,
        };
    }

    private string? CheckArray(Subschema schema, JsonElement array, HashSet<int>? evaluated)
    {
        if (
            schema.UniqueItems
            && array.EnumerateArray().DistinctBy(item => JsonValues.KeyOf(item, budget)).Count()
                < array.GetArrayLength()
        )
            return "the items are not unique";
        if (schema.Contains is not var (wanted, min, max))
            return null;
        var matches = array.EnumerateArray().Index().Where(each => IsValid(wanted, each.Item)).ToList();
        if (schema.ContainsEvaluates)
            evaluated?.UnionWith(matches.Select(static each => each.Index));
        var count = matches.Count;
        return count < min || count > max
            ? $"{count} items match 'contains', which is too {(count < min ? "few" : "many")}"
            : null;
    }

    private string? CheckAlternatives(Subschema schema, JsonElement value, HashSet<int>? evaluated)
    {
        // Every matching branch contributes to the evaluated children.
        var matching = schema.AnyOf.Where(branch => IsValid(branch, value, evaluated));
        if (schema.AnyOf.Count > 0 && matching.Take(evaluated is null ? 1 : int.MaxValue).ToList() is [])
            return $"{JsonText.Describe(value)} matches no branch of anyOf";
        if (
            schema.OneOf.Count > 0
            && schema.OneOf.Count(branch => IsValid(branch, value, evaluated)) is var count and not 1
        )
            return $"{JsonText.Describe(value)} matches {count} branches of oneOf, and must match exactly one";
        return schema.Not is { } forbidden && IsValid(forbidden, value)
            ? $"{JsonText.Describe(value)} matches the schema in 'not'"
            : null;
    }

    /// <summary>Lists the further subschemas that the value itself must match.</summary>
    private IEnumerable<Subschema> InPlace(Subschema schema, JsonElement value, HashSet<int>? evaluated)
    {
        foreach (var part in schema.AllOf)
            yield return part;
        if (schema.DynamicRef is var (anchor, fallback))
        {
            budget.Spend(_scope.Count);
            yield return _scope
                .Select(anchors => anchor is null ? null : anchors?.GetValueOrDefault(anchor))
                .OfType<Subschema>()
                .FirstOrDefault(fallback);
        }

        if (schema.Conditional is { } conditional)
            yield return IsValid(conditional.If, value, evaluated) ? conditional.Then : conditional.Else;
        if (value.ValueKind != JsonValueKind.Object || schema.Dependencies.Count == 0)
            yield break;
        var members = JsonText.MembersOf(value);
        foreach (
            var dependency in schema.Dependencies.Where(each => members.ContainsKey(budget.SpendOn(each.Property)))
        )
            yield return dependency.Schema;
    }

    /// <summary>Validates the members or items. It runs last, because it needs to know which are evaluated.</summary>
    private IEnumerable<Violation?> CheckChildren(
        Subschema schema,
        JsonElement value,
        FieldPath path,
        HashSet<int>? evaluated
    )
    {
        if (
            value.ValueKind == JsonValueKind.Array
            && (schema.PrefixItems.Count > 0 || (schema.Items ?? schema.UnevaluatedItems) is not null)
        )
        {
            foreach (var (index, item) in value.EnumerateArray().Index())
            {
                List<Subschema> declared =
                    index < schema.PrefixItems.Count || schema.Items is not null ? [schema.ItemAt(index)] : [];
                foreach (var child in Applicable(declared, schema.UnevaluatedItems, index, evaluated))
                    yield return Validate(child, item, path.Elements);
            }
        }

        if (value.ValueKind != JsonValueKind.Object)
            yield break;
        foreach (var (index, (name, member)) in JsonText.MembersOf(value).Index())
        {
            if (schema.PropertyNames is { } names)
                yield return Validate(
                    names,
                    JsonElement.Parse(JsonText.Write(json => json.WriteStringValue(name))),
                    path[name]
                );
            foreach (
                var child in Applicable(schema.SchemasOf(name, budget), schema.UnevaluatedProperties, index, evaluated)
            )
                yield return Validate(child, member, path[name]);
        }
    }

    /// <summary>Returns the subschemas for a child, and marks the child as evaluated if there are any.</summary>
    private static List<Subschema> Applicable(
        List<Subschema> declared,
        Subschema? unevaluated,
        int position,
        HashSet<int>? evaluated
    )
    {
        if (declared.Count == 0 && unevaluated is not null && evaluated?.Contains(position) != true)
            declared.Add(unevaluated);
        if (declared.Count > 0)
            evaluated?.Add(position);
        return declared;
    }
}
