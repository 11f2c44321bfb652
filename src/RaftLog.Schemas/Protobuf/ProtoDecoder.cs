using System.Globalization;
using System.Text;
using System.Text.Json;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace RaftLog.Schemas.Protobuf;

/// <summary>
/// Converts a binary message to ProtoJSON. An <c>Any</c> is shown as its type URL and bytes, and an unknown field under
/// its number.
/// </summary>
internal sealed class ProtoDecoder(ProtoFile file, bool withDefaults, Utf8JsonWriter json, WorkBudget budget)
{
    /// <summary>Describes the first unknown field; null if there is none.</summary>
    internal string? Warning { get; private set; }

    internal void WriteMessage(ProtoMessage type, ReadOnlyMemory<byte> bytes)
    {
        JsonText.RequireDepth(json);
        budget.Spend(8);
        if (WellKnownJson.Format(type, bytes) is { } special)
        {
            new JsonText(budget.SpendOn(special)).Root.WriteTo(json);
            return;
        }

        var wire = new WireMessage(bytes, budget);
        json.WriteStartObject();
        foreach (var number in withDefaults ? wire.Numbers.Union(NumbersWithDefault(type)) : wire.Numbers)
        {
            if (file.FindField(type, number) is { } field)
            {
                json.WritePropertyName(
                    budget.SpendOn(field.Owner is null ? $"[{field.FullName}]" : field.Proto.JsonName)
                );
                WriteField(field, wire.ValuesOf(field));
            }
            else
            {
                Warning ??= $"{type} has no field {number}, so that field is shown under its number";
                WriteUnknown(number, wire.RawValuesOf(number));
            }
        }

        json.WriteEndObject();
    }

    private static string TextOf(ProtoField field, WireValue value) =>
        field.IsNumeric ? ProtoScalars.Format(field, value.Bits) : Encoding.UTF8.GetString(value.Bytes.Span);

    private IEnumerable<int> NumbersWithDefault(ProtoMessage type)
    {
        budget.Spend(type.Fields.Count);
        return type
            .Fields.Values.Where(static each => each is { OmitsDefault: true, IsRepeated: false })
            .Select(static each => each.Proto.Number);
    }

    /// <summary>Writes an array of unsigned integers and Base64 strings, because the type is unknown.</summary>
    private void WriteUnknown(int number, IEnumerable<(WireType Type, WireValue Value)> values)
    {
        json.WriteStartArray(number.ToString(CultureInfo.InvariantCulture));
        foreach (var (type, value) in values)
        {
            if (type is WireType.LengthDelimited or WireType.StartGroup)
                json.WriteBase64StringValue(value.Bytes.Span);
            else
                json.WriteNumberValue(value.Bits);
        }

        json.WriteEndArray();
    }

    private void WriteField(ProtoField field, List<WireValue> values)
    {
        if (field.Map is var (key, value))
        {
            json.WriteStartObject();
            foreach (var entry in values.Select(each => new WireMessage(each.Bytes, budget)))
            {
                json.WritePropertyName(TextOf(key, entry.ValueOf(key)));
                WriteValue(value, entry.ValueOf(value));
            }

            json.WriteEndObject();
        }
        else if (field.IsRepeated)
        {
            json.WriteStartArray();
            values.ForEach(each => WriteValue(field, each));
            json.WriteEndArray();
        }
        else
        {
            WriteValue(field, values[0]);
        }
    }

    private void WriteValue(ProtoField field, WireValue value)
    {
        var type = field.Proto.Type;
        var isQuoted =
            type
            is FieldType.String
                or FieldType.Int64
                or FieldType.Uint64
                or FieldType.Sint64
                or FieldType.Fixed64
                or FieldType.Sfixed64;
        if (field.Message is { } message)
            WriteMessage(message, value.Bytes);
        else if (field.IsNullValue && value.Bits == 0)
            json.WriteNullValue();
        else if (type == FieldType.Bytes)
            json.WriteBase64StringValue(value.Bytes.Span);
        else if (type is FieldType.Float or FieldType.Double)
            JsonText.WriteFloat(json, ProtoScalars.FloatOf(field, value.Bits), isSingle: type == FieldType.Float);
        else if (isQuoted || field.Enum?.Names.ContainsKey((int)value.Bits) == true)
            json.WriteStringValue(budget.SpendOn(TextOf(field, value)));
        else
            json.WriteRawValue(TextOf(field, value));
    }
}
