using System.Collections.Concurrent;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Google.Type;

namespace RaftLog.Schemas.Protobuf;

/// <summary>The files that clients import without registering them. Each is linked on first use.</summary>
internal static class WellKnownFiles
{
    private static readonly ConcurrentDictionary<string, ProtoFile> Linked = new();

    /// <summary>Confluent's options. Kafka Connect uses them without an import, so they are always visible.</summary>
    internal static ProtoFile ConfluentMeta => Find("confluent/meta.proto")!; // SourceOf has this path.

    /// <summary>Returns a message of descriptor.proto, such as <c>FileOptions</c>.</summary>
    internal static ProtoMessage DescriptorType(string name) =>
        (ProtoMessage)ConfluentMeta.Visible["google.protobuf." + name];

    internal static ProtoFile? Find(string path) =>
        Linked.GetValueOrDefault(path)
        ?? (SourceOf(path) is { } source ? Linked.GetOrAdd(path, ProtoLinker.Link(source, Find)) : null);

    private static ProtoSource? SourceOf(string path) =>
        path switch
        {
            "confluent/meta.proto" => ProtoParser.Parse(
                """
                syntax = "proto3";
                package confluent;
                import "google/protobuf/descriptor.proto";
                message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
                extend google.protobuf.FileOptions { Meta file_meta = 1088; }
                extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
                extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
                extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
                extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
                """
            ),
            "confluent/type/decimal.proto" or "confluent/types/decimal.proto" => ProtoParser.Parse(
                """
                syntax = "proto3";
                package confluent.type;
                message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
                """
            ),
            _ => GoogleFile(path) is { } file ? new ProtoSource(file.ToProto()) : null,
        };

    private static FileDescriptor? GoogleFile(string path) =>
        path switch
        {
            "google/protobuf/any.proto" => AnyReflection.Descriptor,
            "google/protobuf/api.proto" => ApiReflection.Descriptor,
            "google/protobuf/descriptor.proto" => DescriptorReflection.Descriptor,
            "google/protobuf/duration.proto" => DurationReflection.Descriptor,
            "google/protobuf/empty.proto" => EmptyReflection.Descriptor,
            "google/protobuf/field_mask.proto" => FieldMaskReflection.Descriptor,
            "google/protobuf/source_context.proto" => SourceContextReflection.Descriptor,
            "google/protobuf/struct.proto" => StructReflection.Descriptor,
            "google/protobuf/timestamp.proto" => TimestampReflection.Descriptor,
            "google/protobuf/type.proto" => TypeReflection.Descriptor,
            "google/protobuf/wrappers.proto" => WrappersReflection.Descriptor,
            "google/type/calendar_period.proto" => CalendarPeriodReflection.Descriptor,
            "google/type/color.proto" => ColorReflection.Descriptor,
            "google/type/date.proto" => DateReflection.Descriptor,
            "google/type/datetime.proto" => DatetimeReflection.Descriptor,
            "google/type/dayofweek.proto" => DayofweekReflection.Descriptor,
            "google/type/decimal.proto" => DecimalReflection.Descriptor,
            "google/type/expr.proto" => ExprReflection.Descriptor,
            "google/type/fraction.proto" => FractionReflection.Descriptor,
            "google/type/interval.proto" => IntervalReflection.Descriptor,
            "google/type/latlng.proto" => LatlngReflection.Descriptor,
            "google/type/localized_text.proto" => LocalizedTextReflection.Descriptor,
            "google/type/money.proto" => MoneyReflection.Descriptor,
            "google/type/month.proto" => MonthReflection.Descriptor,
            "google/type/phone_number.proto" => PhoneNumberReflection.Descriptor,
            "google/type/postal_address.proto" => PostalAddressReflection.Descriptor,
            "google/type/quaternion.proto" => QuaternionReflection.Descriptor,
            "google/type/timeofday.proto" => TimeofdayReflection.Descriptor,
            _ => null,
        };
}
