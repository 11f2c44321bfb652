using System.Text.Json;

namespace RaftLog.Schemas.Json;

/// <summary>Validates a value, and returns the first violation or null. <c>format</c> is an annotation.</summary>
internal sealed class JsonValidator(WorkBudget budget)
{
    /// <exception cref="SchemaException">
    /// The schema uses an unsupported feature, or the budget is exhausted.
    /// </exception>
    internal Violation? Validate(Subschema schema, JsonElement value, FieldPath path)
    {
        budget.Spend(8);
        budget.SpendOnBytes(JsonText.SizeOf(value));
        if (schema.Unsupported is { } feature)
            throw new SchemaException($"{path}: the schema uses {feature}, which RaftLog cannot evaluate");
        if ((CheckValue(schema, value) ?? CheckAlternatives(schema, value)) is { } problem)
            return new("INVALID_VALUE", path, problem);
        return Applicable(schema, value, path)
            .Select(each => Validate(each.Schema, each.Value, each.Path))
            .FirstOrDefault(static violation => violation is not null);
    }

    internal bool IsValid(Subschema schema, JsonElement value) => Validate(schema, value, FieldPath.Root) is null;

    private static JsonNumber Measure(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => JsonNumber.Of(value.ToString().EnumerateRunes().Count()),
            JsonValueKind.Array => JsonNumber.Of(value.GetArrayLength()),
            JsonValueKind.Object => JsonNumber.Of(JsonText.MembersOf(value).Count),
            _ => JsonNumber.Of(value),
        };

    private string? CheckValue(Subschema schema, JsonElement value)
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
            JsonValueKind.Array => CheckArray(schema, value),
            _ => null,
        };
    }

    private string? CheckArray(Subschema schema, JsonElement array)
    {
        if (
            schema.UniqueItems
            && array.EnumerateArray().DistinctBy(item => JsonValues.KeyOf(item, budget)).Count()
                < array.GetArrayLength()
        )
            return "the items are not unique";
        if (schema.Contains is not var (wanted, min, max))
            return null;
        var count = array.EnumerateArray().Count(item => IsValid(wanted, item));
        return count < min || count > max
            ? $"{count} items match 'contains', which is too {(count < min ? "few" : "many")}"
            : null;
    }

    private string? CheckAlternatives(Subschema schema, JsonElement value)
    {
        if (schema.AnyOf.Count > 0 && !schema.AnyOf.Any(branch => IsValid(branch, value)))
            return $"{JsonText.Describe(value)} matches no branch of anyOf";
        if (schema.OneOf.Count > 0 && schema.OneOf.Count(branch => IsValid(branch, value)) is var count and not 1)
            return $"{JsonText.Describe(value)} matches {count} branches of oneOf, and must match exactly one";
        return schema.Not is { } forbidden && IsValid(forbidden, value)
            ? $"{JsonText.Describe(value)} matches the schema in 'not'"
            : null;
    }

    /// <summary>Lists the further subschemas that the value or its children must match.</summary>
    private IEnumerable<(Subschema Schema, JsonElement Value, FieldPath Path)> Applicable(
        Subschema schema,
        JsonElement value,
        FieldPath path
    )
    {
        foreach (var part in schema.AllOf)
            yield return (part, value, path);
        if (schema.Conditional is { } conditional)
            yield return (IsValid(conditional.If, value) ? conditional.Then : conditional.Else, value, path);
        if (value.ValueKind == JsonValueKind.Array && (schema.Items is not null || schema.PrefixItems.Count > 0))
        {
            foreach (var (index, item) in value.EnumerateArray().Index())
                yield return (schema.ItemAt(index), item, path.Elements);
        }

        if (value.ValueKind != JsonValueKind.Object)
            yield break;
        var members = JsonText.MembersOf(value);
        foreach (
            var dependency in schema.Dependencies.Where(each => members.ContainsKey(budget.SpendOn(each.Property)))
        )
            yield return (dependency.Schema, value, path);
        foreach (var (name, member) in members)
        {
            if (schema.PropertyNames is { } names)
                yield return (
                    names,
                    JsonElement.Parse(JsonText.Write(json => json.WriteStringValue(name))),
                    path[name]
                );
            foreach (var applicable in schema.SchemasOf(name, budget))
                yield return (applicable, member, path[name]);
        }
    }
}
