using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Client.Serialization;

namespace RaftLog.Client;

/// <summary>The formats that come with the client. Numbers are big-endian, as Kafka's own serializers write them.</summary>
public static class Serdes
{
    private const string UsesReflection =
        "This overload uses reflection. In a trimmed or native AOT program, pass a JsonTypeInfo from a JsonSerializerContext.";

    /// <summary>Text in UTF-8.</summary>
    public static ISerde<string> String { get; } = new StringSerde();

    /// <summary>Bytes as they are.</summary>
    public static ISerde<byte[]> ByteArray { get; } = new ByteArraySerde();

    /// <summary>Bytes as they are; what is read is a copy.</summary>
    public static ISerde<ReadOnlyMemory<byte>> Memory { get; } = new MemorySerde();

    /// <summary>Four bytes.</summary>
    public static ISerde<int> Int32 { get; } = new Int32Serde();

    /// <summary>Eight bytes.</summary>
    public static ISerde<long> Int64 { get; } = new Int64Serde();

    /// <summary>Eight bytes, IEEE 754.</summary>
    public static ISerde<double> Double { get; } = new DoubleSerde();

    /// <summary>The 36 characters of its text form, as Kafka's UUID serializer writes it.</summary>
    public static ISerde<Guid> Guid { get; } = new GuidSerde();

    /// <summary>JSON with metadata that the compiler made: <c>Serdes.Json(AppJson.Default.Order)</c>.</summary>
    public static ISerde<T> Json<T>(JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(type);
        return new JsonSerde<T>(type);
    }

    /// <summary>JSON by reflection, with the default options of <see cref="JsonSerializer"/>: property names are case-sensitive.</summary>
    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static ISerde<T> Json<T>() => Json<T>(JsonSerializerOptions.Default);

    /// <summary>JSON by reflection, with options for naming, converters and escaping.</summary>
    /// <param name="options">Read-only after this call.</param>
    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static ISerde<T> Json<T>(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.MakeReadOnly(populateMissingResolver: true);
        var writerOptions = new JsonWriterOptions { Encoder = options.Encoder, Indented = options.WriteIndented };
        return new JsonSerde<T>((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)), writerOptions);
    }

    /// <summary>
    /// The format of a value type, for its nullable type: null is a record without a key, or a tombstone. The built-in formats do not need this call.
    /// </summary>
    public static ISerde<T?> Nullable<T>(ISerde<T> serde)
        where T : struct
    {
        ArgumentNullException.ThrowIfNull(serde);
        return new NullableSerde<T>(serde);
    }

    /// <summary>The format of a type that has only one here.</summary>
    /// <param name="option">The option that names another.</param>
    /// <exception cref="ArgumentException">There is none.</exception>
    internal static ISerde<T> Default<T>(string option)
    {
        object? serde = null;
        if (typeof(T) == typeof(string)) serde = String;
        else if (typeof(T) == typeof(byte[])) serde = ByteArray;
        else if (typeof(T) == typeof(ReadOnlyMemory<byte>)) serde = Memory;
        else if (typeof(T) == typeof(int)) serde = Int32;
        else if (typeof(T) == typeof(long)) serde = Int64;
        else if (typeof(T) == typeof(double)) serde = Double;
        else if (typeof(T) == typeof(System.Guid)) serde = Guid;
        else if (typeof(T) == typeof(ReadOnlyMemory<byte>?)) serde = Nullable(Memory);
        else if (typeof(T) == typeof(int?)) serde = Nullable(Int32);
        else if (typeof(T) == typeof(long?)) serde = Nullable(Int64);
        else if (typeof(T) == typeof(double?)) serde = Nullable(Double);
        else if (typeof(T) == typeof(System.Guid?)) serde = Nullable(Guid);
        if (serde is not null) return (ISerde<T>)serde;
        var name = System.Nullable.GetUnderlyingType(typeof(T)) is { } underlying ? $"{underlying.Name}?" : typeof(T).Name;
        throw new ArgumentException($"There is no default format for {name}: set {option}, for example to Serdes.Json(…).", option);
    }
}
