using System.Text.Json;

namespace RaftLog.Schemas.Avro;

/// <summary>
/// Prints a schema with its attributes in the order that Avro's Java library uses, which clients expect from a
/// registry. Unlike the specification's Parsing Canonical Form, it keeps defaults, docs and logical types.
/// </summary>
/// <param name="own">The named types to print in full; null for all.</param>
/// <param name="sorts">Whether to sort properties and aliases.</param>
internal sealed class AvroPrinter(Utf8JsonWriter json, HashSet<AvroNode>? own, bool sorts)
{
    private readonly HashSet<string> _printed = [];
    private readonly WorkBudget _budget = new();

    internal void Print(AvroNode type, string space)
    {
        _budget.SpendOn(type.FullName);
        JsonText.RequireDepth(json);
        if (type.IsNamed && (own?.Contains(type) == false || !_printed.Add(type.FullName)))
        {
            json.WriteStringValue(type.Namespace == space ? type.Name : type.FullName);
        }
        else if (type is { Kind: <= AvroKind.String, Properties.Count: 0 })
        {
            json.WriteStringValue(type.Keyword);
        }
        else if (type.Kind == AvroKind.Union)
        {
            json.WriteStartArray();
            foreach (var branch in type.Children)
                Print(branch, space);
            json.WriteEndArray();
        }
        else
        {
            PrintObject(type, space);
        }
    }

    private static string RelativeAlias(string alias, string space) =>
        alias.LastIndexOf('.') switch
        {
            < 0 => space.Length == 0 ? alias : "." + alias,
            var dot => alias[..dot] == space ? alias[(dot + 1)..] : alias,
        };

    private void PrintObject(AvroNode type, string space)
    {
        json.WriteStartObject();
        json.WriteString("type", type.Keyword);
        if (type.IsNamed)
        {
            json.WriteString("name", type.Name);
            PrintText("namespace", type.Namespace == space ? null : type.Namespace);
            PrintText("doc", type.Doc);
            space = type.Namespace;
        }

        switch (type.Kind)
        {
            case AvroKind.Array or AvroKind.Map:
                json.WritePropertyName(type.Kind == AvroKind.Array ? "items" : "values");
                Print(type.Children[0], space);
                break;
            case AvroKind.Record:
                json.WriteStartArray("fields");
                foreach (var (name, field) in type.Fields)
                    PrintField(name, field, space);
                json.WriteEndArray();
                break;
            case AvroKind.Enum:
                PrintList("symbols", type.Symbols.Keys);
                PrintText("default", type.DefaultSymbol);
                break;
            case AvroKind.Fixed:
                json.WriteNumber("size", type.Size);
                break;
        }

        JsonText.CopyMembers(type.Properties, json, sorts);
        PrintAliases([.. type.Aliases.Select(alias => RelativeAlias(alias, space))]);
        json.WriteEndObject();
    }

    private void PrintField(string name, AvroField field, string space)
    {
        json.WriteStartObject();
        json.WriteString("name", name);
        json.WritePropertyName("type");
        Print(field.Type, space);
        PrintText("doc", field.Doc);
        if (field.Default is { } value)
            JsonText.CopyMembers([new("default", value)], json, sorts);
        PrintText("order", field.Order);
        PrintAliases(field.Aliases);
        JsonText.CopyMembers(field.Properties, json, sorts);
        json.WriteEndObject();
    }

    private void PrintText(string name, string? text)
    {
        if (text is not null)
            json.WriteString(name, text);
    }

    private void PrintAliases(IReadOnlyList<string> aliases)
    {
        if (aliases.Count > 0)
            PrintList("aliases", sorts ? aliases.Order(StringComparer.Ordinal) : aliases);
    }

    private void PrintList(string name, IEnumerable<string> items)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
            json.WriteStringValue(item);
        json.WriteEndArray();
    }
}
