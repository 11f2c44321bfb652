using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace RaftLog.Schemas.Protobuf;

/// <summary>Delegates the well-known types that have a special JSON form to Google.Protobuf.</summary>
internal static class WellKnownJson
{
    /// <summary>Returns the JSON of a message, or null if its type has no special form.</summary>
    internal static string? Format(ProtoMessage type, ReadOnlyMemory<byte> bytes) =>
        Convert(type, type.FullName, parser => JsonFormatter.Default.Format(parser.ParseFrom(bytes.Span)));

    /// <summary>Returns the bytes of a message, or null if its type has no special form.</summary>
    internal static byte[]? Parse(ProtoMessage type, JsonElement value, FieldPath path) =>
        Convert(type, path, parser => parser.ParseJson(value.GetRawText()).ToByteArray());

    private static T? Convert<T>(ProtoMessage type, object location, Func<MessageParser, T> convert)
        where T : class
    {
        try
        {
            return ParserOf(type) is { } parser ? convert(parser) : null;
        }
        catch (Exception e)
            when (e
                    is IOException
                        or InvalidOperationException
                        or ArgumentException
                        or FormatException
                        or OverflowException
            )
        {
            throw new SchemaException($"{location}: {SchemaException.Clip(e.Message.TrimEnd('.'))}");
        }
    }

    private static MessageParser? ParserOf(ProtoMessage type) =>
        type.FullName switch
        {
            "google.protobuf.Timestamp" => Timestamp.Parser,
            "google.protobuf.Duration" => Duration.Parser,
            "google.protobuf.FieldMask" => FieldMask.Parser,
            "google.protobuf.Struct" => Struct.Parser,
            "google.protobuf.Value" => Value.Parser,
            "google.protobuf.ListValue" => ListValue.Parser,
            "google.protobuf.BoolValue" => BoolValue.Parser,
            "google.protobuf.BytesValue" => BytesValue.Parser,
            "google.protobuf.StringValue" => StringValue.Parser,
            "google.protobuf.FloatValue" => FloatValue.Parser,
            "google.protobuf.DoubleValue" => DoubleValue.Parser,
            "google.protobuf.Int32Value" => Int32Value.Parser,
            "google.protobuf.Int64Value" => Int64Value.Parser,
            "google.protobuf.UInt32Value" => UInt32Value.Parser,
            "google.protobuf.UInt64Value" => UInt64Value.Parser,
            _ => null,
        };
}
