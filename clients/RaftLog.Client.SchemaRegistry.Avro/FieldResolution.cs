using System.Text;
using Avro;
using Avro.Generic;
using Avro.IO;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Decoder = Avro.IO.Decoder;

namespace RaftLog.Client.SchemaRegistry;

/// <summary>
/// Resolves a record whose writer lacks some of the reader's field names. Apache.Avro's readers lose the value of a
/// field that has an alias, round a <c>double</c> default to a <c>float</c>, and reject some valid defaults.
/// </summary>
internal static class FieldResolution
{
    internal static bool IsNeeded(RecordSchema written, RecordSchema own) =>
        !own.Fields.TrueForAll(field => written.Contains(field.Name));

    /// <summary>Returns the values of the reader's fields, by position.</summary>
    /// <exception cref="AvroException">A field has neither a value nor a default.</exception>
    internal static object?[] Read(
        DefaultReader reader,
        RecordSchema written,
        RecordSchema own,
        Decoder decoder,
        Action<Schema, Decoder> skip
    )
    {
        var (values, isRead) = (new object?[own.Count], new bool[own.Count]);
        foreach (var field in written.Fields)
        {
            if (
                own.TryGetField(field.Name, out var target)
                || (own.TryGetFieldAlias(field.Name, out target) && !written.Contains(target.Name))
            )
                (values[target.Pos], isRead[target.Pos]) = (
                    reader.Read(null, field.Schema, target.Schema, decoder),
                    true
                );
            else
                skip(field.Schema, decoder);
        }

        foreach (var field in own.Fields.Where(field => !isRead[field.Pos]))
        {
            using var encoded = new MemoryStream();
            Encode(field.Schema, DefaultOf(field), new BinaryEncoder(encoded));
            encoded.Position = 0;
            values[field.Pos] = reader.Read(null, field.Schema, field.Schema, new BinaryDecoder(encoded));
        }

        return values;
    }

    private static JToken DefaultOf(Field field) =>
        field.DefaultValue ?? throw new AvroException($"Field {field.Name} was not written, and has no default.");

    /// <summary>Returns whether a default is a value of a type. A union's default has the first such type.</summary>
    private static bool Fits(Schema schema, JToken value) =>
        (schema, value.Type) switch
        {
            (LogicalSchema logical, _) => Fits(logical.BaseSchema, value),
            (UnionSchema union, _) => union.Schemas.Any(branch => Fits(branch, value)),
            (RecordSchema record, JTokenType.Object) => record.Fields.TrueForAll(field =>
                value[field.Name] is { } given ? Fits(field.Schema, given) : field.DefaultValue is not null
            ),
            (MapSchema map, JTokenType.Object) => ((JObject)value).PropertyValues().All(v => Fits(map.ValueSchema, v)),
            (ArraySchema array, JTokenType.Array) => value.All(item => Fits(array.ItemSchema, item)),
            (EnumSchema symbols, JTokenType.String) => symbols.Contains(TextOf(value)),
            (FixedSchema bytes, JTokenType.String) => bytes.Size == TextOf(value).Length,
            (_, JTokenType.String or JTokenType.Date) => schema.Tag is Schema.Type.String or Schema.Type.Bytes,
            ({ Tag: Schema.Type.Int }, JTokenType.Integer) => (double)value is >= int.MinValue and <= int.MaxValue,
            (_, JTokenType.Integer) => schema.Tag is Schema.Type.Long or Schema.Type.Float or Schema.Type.Double,
            (_, JTokenType.Float) => schema.Tag is Schema.Type.Float or Schema.Type.Double,
            (_, JTokenType.Boolean) => schema.Tag == Schema.Type.Boolean,
            (_, JTokenType.Null) => schema.Tag == Schema.Type.Null,
            _ => false,
        };

    private static void Encode(Schema schema, JToken value, BinaryEncoder encoder)
    {
        switch (schema)
        {
            case LogicalSchema logical:
                Encode(logical.BaseSchema, value, encoder);
                break;
            case UnionSchema union:
                var branch = union.Schemas.FirstOrDefault(each => Fits(each, value))
                    ?? union.Schemas.First(each => each.Tag == Schema.Type.Null == (value.Type == JTokenType.Null));
                encoder.WriteUnionIndex(union.Schemas.IndexOf(branch));
                Encode(branch, value, encoder);
                break;
            case RecordSchema record:
                foreach (var field in record.Fields)
                    Encode(field.Schema, value[field.Name] ?? DefaultOf(field), encoder);
                break;
            case ArraySchema array:
                encoder.SetItemCount(((JArray)value).Count);
                foreach (var item in value)
                    Encode(array.ItemSchema, item, encoder);
                encoder.WriteArrayEnd();
                break;
            case MapSchema map:
                encoder.SetItemCount(((JObject)value).Count);
                foreach (var entry in ((JObject)value).Properties())
                {
                    encoder.WriteString(entry.Name);
                    Encode(map.ValueSchema, entry.Value, encoder);
                }

                encoder.WriteMapEnd();
                break;
            case EnumSchema symbols:
                encoder.WriteEnum(symbols.Ordinal(TextOf(value)));
                break;
            default:
                EncodeScalar(schema.Tag, value, encoder);
                break;
        }
    }

    private static void EncodeScalar(Schema.Type type, JToken value, BinaryEncoder encoder)
    {
        switch (type)
        {
            case Schema.Type.Boolean:
                encoder.WriteBoolean((bool)value);
                break;
            case Schema.Type.Int or Schema.Type.Long:
                encoder.WriteLong((long)value);
                break;
            case Schema.Type.Float:
                encoder.WriteFloat((float)value);
                break;
            case Schema.Type.Double:
                encoder.WriteDouble((double)value);
                break;
            case Schema.Type.String:
                encoder.WriteString(TextOf(value));
                break;
            case Schema.Type.Bytes:
                encoder.WriteBytes(Encoding.Latin1.GetBytes(TextOf(value)));
                break;
            case Schema.Type.Fixed:
                encoder.WriteFixed(Encoding.Latin1.GetBytes(TextOf(value)));
                break;
        }
    }

    /// <summary>Apache.Avro's schema parser turns a string in ISO 8601 format into a date.</summary>
    private static string TextOf(JToken value) =>
        value.Type == JTokenType.Date
            ? JsonConvert.ToString((DateTime)value).Trim('"')
            : (string?)value ?? throw new AvroException("A default is null, but its type is not nullable.");
}
