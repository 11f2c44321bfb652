using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>Parses registered Avro schemas, and relates them to the schemas of a program's classes.</summary>
internal static class AvroSchemas
{
    internal const string NeedsReflection = "Apache.Avro finds generated classes by reflection.";

    private static readonly JsonSerializerOptions Unlimited = new() { MaxDepth = int.MaxValue };

    /// <summary>Parses the last text, which can use the named types of the texts before it.</summary>
    internal static Schema Parse(List<string> texts)
    {
        // The registry accepted the schema, so its records may be valid. A parser's exception would mark them invalid.
        return TryParse(texts, out _)
            ?? TryParse(texts.Select(WithoutInvalidLogicalTypes), out var problem)
            ?? throw new NotSupportedException($"Apache.Avro cannot parse a registered schema: {problem}");
    }

    /// <summary>
    /// Prints a schema as the specification defines it. Apache.Avro wraps a <c>fixed</c> with a logical type in a
    /// second object, which registries reject.
    /// </summary>
    internal static string Print(Schema schema)
    {
        var text = schema.ToString();
        if (!text.Contains("\"fixed\"", StringComparison.Ordinal))
            return text;
        return Rewrite(text, static type =>
        {
            foreach (var (name, value) in type["type"] as JsonObject ?? [])
                type[name] = value?.DeepClone();
        });
    }

    /// <summary>Returns a copy of an <c>enum</c> or a <c>fixed</c> in another namespace.</summary>
    internal static Schema WithNamespace(Schema schema, string? space) =>
        Parse([Rewrite(Print(schema), type => type["namespace"] = space ?? "")]);

    /// <summary>Returns the schema of the generated class with a record's name.</summary>
    /// <exception cref="InvalidDataException">The program has no such class.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    internal static Schema OfClass(string name, Type baseType)
    {
        // The assembly with the classes is not loaded until the program first uses one of them.
        var referenced = Assembly.GetEntryAssembly()?.GetReferencedAssemblies() ?? [];
        foreach (var assembly in AppDomain.CurrentDomain.GetAssemblies().Concat(referenced.Select(TryLoad)))
        {
            if (
                assembly?.GetType(name) is { } type
                && type.IsAssignableTo(baseType)
                && type.IsAssignableTo(typeof(ISpecificRecord))
                && Activator.CreateInstance(type) is ISpecificRecord record
            )
                return record.Schema;
        }

        throw new InvalidDataException(
            $"The record has the type {name}, but the program has no generated {baseType.Name} of that name. Add the class, or read GenericRecord."
        );
    }

    /// <summary>Returns a reader that resolves a value to the selected schema; null if the schemas are equal.</summary>
    /// <exception cref="InvalidOperationException">The selected schema cannot hold the whole value.</exception>
    internal static DefaultReader? ConversionOf(Schema own, Schema selected, int id)
    {
        if (own.ToString() == selected.ToString() || (own.Tag, selected.Tag) is (Schema.Type.Bytes, Schema.Type.Bytes))
            return null;
        var problem =
            own.Tag == Schema.Type.Bytes || !selected.CanRead(own) ? "is incompatible with it"
            : Dropped(own, selected, []).FirstOrDefault() is { } dropped ? $"has no {dropped}"
            : null;
        return problem is null
            ? new ConversionReader(own, selected)
            : throw new InvalidOperationException(
                $"Cannot write {own.Fullname} with schema {id}, which {problem}. Register a version that fits, or select one with UseSchemaId."
            );
    }

    internal static byte[] Convert(MemoryStream encoded, DefaultReader conversion)
    {
        encoded.Position = 0;
        using var converted = new MemoryStream();
        var value = conversion.Read<object?>(null, new BinaryDecoder(encoded));
        new DefaultWriter(conversion.ReaderSchema).Write(value, new BinaryEncoder(converted));
        return converted.ToArray();
    }

    /// <summary>Apache.Avro checks only a decimal's scale.</summary>
    /// <exception cref="AvroTypeException">The value is a decimal with more digits than its type allows.</exception>
    internal static void CheckPrecision(LogicalSchema schema, object value)
    {
        if (schema.LogicalTypeName != "decimal" || value is not AvroDecimal number)
            return;
        var precision = NumberOf(schema, "precision");
        if (BigInteger.Abs(number.UnscaledValue) >= BigInteger.Pow(10, precision))
            throw new AvroTypeException($"The decimal {number} has more digits than its precision of {precision}");
    }

    private static Schema? TryParse(IEnumerable<string> texts, out string? problem)
    {
        problem = null;
        var fields = texts.Select(static (text, index) => $$"""{"name":"f{{index}}","type":{{text}}}""");
        try
        {
            var all = Schema.Parse(
                $$"""{"type":"record","name":"__References","fields":[{{string.Join(',', fields)}}]}"""
            );
            return ((RecordSchema)all).Fields[^1].Schema;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Apache.Avro reports some invalid attributes with general exceptions, such as a FormatException.
            problem = e.Message;
            return null;
        }
    }

    /// <summary>The specification says to ignore the logical types that Apache.Avro rejects.</summary>
    private static string WithoutInvalidLogicalTypes(string text) => Rewrite(text, static type =>
        {
            if (type.ContainsKey("logicalType") && TryParse([type.ToJsonString(Unlimited)], out _) is null)
                type.Remove("logicalType");
        });

    /// <summary>Applies a change to each type of a schema that is written as a JSON object.</summary>
    private static string Rewrite(string text, Action<JsonObject> change)
    {
        var root = JsonNode.Parse(text, documentOptions: new() { MaxDepth = int.MaxValue });
        Visit(root);
        return root?.ToJsonString(Unlimited) ?? text;

        void Visit(JsonNode? type)
        {
            foreach (var branch in type as JsonArray ?? [])
                Visit(branch);
            if (type is not JsonObject attributes)
                return;
            change(attributes);
            Visit(attributes["items"] ?? attributes["values"]);
            foreach (var field in attributes["fields"] as JsonArray ?? [])
                Visit(field?["type"]);
        }
    }

    /// <summary>Returns the fields, enum symbols and logical types that schema resolution would lose.</summary>
    private static IEnumerable<string> Dropped(Schema own, Schema selected, HashSet<string> seen) =>
        (own, selected) switch
        {
            (UnionSchema union, _) => union.Schemas.SelectMany(branch => Dropped(branch, selected, seen)),
            (_, UnionSchema union) => union
                .Schemas.Where(branch => branch.CanRead(own))
                .Take(1)
                .SelectMany(branch => Dropped(own, branch, seen)),
            (ArraySchema from, ArraySchema to) => Dropped(from.ItemSchema, to.ItemSchema, seen),
            (MapSchema from, MapSchema to) => Dropped(from.ValueSchema, to.ValueSchema, seen),
            (LogicalSchema from, LogicalSchema to) when !Holds(to, from) => [$"type that holds {from}"],
            (EnumSchema from, EnumSchema to) => from
                .Symbols.Except(to.Symbols)
                .Select(symbol => $"symbol {from.Name}.{symbol}"),
            (RecordSchema from, RecordSchema to) when seen.Add(from.Fullname) => from.Fields.SelectMany(field =>
                to.TryGetField(field.Name, out var same) || to.TryGetFieldAlias(field.Name, out same)
                    ? Dropped(field.Schema, same.Schema, seen)
                    : [$"field {from.Name}.{field.Name}"]
            ),
            _ => [],
        };

    /// <summary>Returns whether every value of one logical type is unchanged in another.</summary>
    private static bool Holds(LogicalSchema to, LogicalSchema from) =>
        (from.LogicalTypeName, to.LogicalTypeName) is ("decimal", "decimal")
            ? NumberOf(to, "scale") == NumberOf(from, "scale")
                && NumberOf(to, "precision") >= NumberOf(from, "precision")
            : to.LogicalTypeName == from.LogicalTypeName
                || to.LogicalTypeName == from.LogicalTypeName.Replace("-millis", "-micros", StringComparison.Ordinal);

    private static int NumberOf(Schema schema, string property) =>
        int.TryParse(schema.GetProperty(property), CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
