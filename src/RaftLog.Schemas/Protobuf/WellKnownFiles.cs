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
                message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
                message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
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
            "confluent/type/variant.proto" or "confluent/types/variant.proto" => ProtoParser.Parse(
                """
                syntax = "proto3";
                package confluent.type;
                message Variant { bytes metadata = 1; bytes value = 2; }
                """
            ),
            "google/protobuf/cpp_features.proto" => Features(
                "CppFeatures",
                "cpp = 1000",
                """
                enum StringType { STRING_TYPE_UNKNOWN = 0; VIEW = 1; CORD = 2; STRING = 3; }
                enum RepeatedType { REPEATED_TYPE_UNKNOWN = 0; LEGACY = 1; PROXY = 2; }
                bool legacy_closed_enum = 1; StringType string_type = 2; bool enum_name_uses_string_view = 3;
                RepeatedType repeated_type = 4;
                """
            ),
            "google/protobuf/java_features.proto" => Features(
                "JavaFeatures",
                "java = 1001",
                """
                enum Utf8Validation { UTF8_VALIDATION_UNKNOWN = 0; DEFAULT = 1; VERIFY = 2; }
                message NestInFileClassFeature { enum NestInFileClass { NEST_IN_FILE_CLASS_UNKNOWN = 0; NO = 1; YES = 2; LEGACY = 3; } }
                bool legacy_closed_enum = 1; Utf8Validation utf8_validation = 2; bool large_enum = 3;
                bool use_old_outer_classname_default = 4; NestInFileClassFeature.NestInFileClass nest_in_file_class = 5;
                """
            ),
            "google/protobuf/go_features.proto" => Features(
                "GoFeatures",
                "go = 1002",
                """
                enum APILevel { API_LEVEL_UNSPECIFIED = 0; API_OPEN = 1; API_HYBRID = 2; API_OPAQUE = 3; }
                enum StripEnumPrefix {
                  STRIP_ENUM_PREFIX_UNSPECIFIED = 0; STRIP_ENUM_PREFIX_KEEP = 1;
                  STRIP_ENUM_PREFIX_GENERATE_BOTH = 2; STRIP_ENUM_PREFIX_STRIP = 3;
                }
                message OptimizeModeFeature { enum OptimizeMode { OPTIMIZE_MODE_UNSPECIFIED = 0; SPEED = 1; CODE_SIZE = 2; } }
                bool legacy_unmarshal_json_enum = 1; APILevel api_level = 2; StripEnumPrefix strip_enum_prefix = 3;
                OptimizeModeFeature.OptimizeMode optimize_mode = 4;
                """
            ),
            "google/protobuf/c_sharp_features.proto" => Features("CSharpFeatures", "csharp = 1004", ""),
            _ => GoogleFile(path) is { } file ? new ProtoSource(file.ToProto()) : null,
        };

    /// <summary>
    /// Returns the file with one language's edition features, which Google.Protobuf does not include.
    /// </summary>
    private static ProtoSource Features(string type, string extension, string members) =>
        ProtoParser.Parse(
            $$"""
            edition = "2023";
            package pb;
            import "google/protobuf/descriptor.proto";
            extend google.protobuf.FeatureSet { {{type}} {{extension}}; }
            message {{type}} { {{members}} }
            """
        );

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
