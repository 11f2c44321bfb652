using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Client.Serialization;

namespace RaftLog.Client;

/// <summary>The built-in serializers and deserializers. Numbers are big-endian, as in Kafka's serializers.</summary>
public static class Serdes
{
    private const string UsesReflection =
        "This overload uses reflection. In a trimmed or native AOT program, pass a JsonTypeInfo from a JsonSerializerContext.";

    /// <summary>Text in UTF-8.</summary>
    public static ISerde<string> String { get; } = new StringSerde();

    /// <summary>Raw bytes.</summary>
    public static ISerde<byte[]> ByteArray { get; } = new ByteArraySerde();

    /// <summary>Raw bytes. Deserialization returns a copy.</summary>
    public static ISerde<ReadOnlyMemory<byte>> Memory { get; } = new MemorySerde();

    /// <summary>Four bytes.</summary>
    public static ISerde<int> Int32 { get; } = new Int32Serde();

    /// <summary>Eight bytes.</summary>
    public static ISerde<long> Int64 { get; } = new Int64Serde();

    /// <summary>Eight bytes, IEEE 754.</summary>
    public static ISerde<double> Double { get; } = new DoubleSerde();

    /// <summary>A GUID as 36 characters of text, compatible with Kafka's UUID serializer.</summary>
    public static ISerde<Guid> Guid { get; } = new GuidSerde();

    /// <summary>JSON with source-generated metadata, as in <c>Serdes.Json(AppJson.Default.Order)</c>.</summary>
    public static ISerde<T> Json<T>(JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(type);
        return new JsonSerde<T>(type);
    }

    /// <summary>
    /// JSON by reflection, with the default options of <see cref="JsonSerializer"/>: property names are case-sensitive.
    /// </summary>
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
#pragma warning disable CA2263 // The generic overload needs .NET 11.
        return new JsonSerde<T>((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)), writerOptions);
#pragma warning restore CA2263
    }

    /// <summary>
    /// Adapts a value type's serde to the nullable type, where null means no key or a tombstone. The default serdes
    /// already support nullable types.
    /// </summary>
    public static ISerde<T?> Nullable<T>(ISerde<T> serde)
        where T : struct
    {
        ArgumentNullException.ThrowIfNull(serde);
        return new NullableSerde<T>(serde);
    }

    /// <summary>Returns the built-in serde for a type.</summary>
    /// <param name="option">The option that sets a custom serde, for the error message.</param>
    /// <exception cref="ArgumentException">The type has no built-in serde.</exception>
    internal static ISerde<T> Default<T>(string option)
    {
        if (FindDefault<T>() is { } serde)
            return serde;
        var name = System.Nullable.GetUnderlyingType(typeof(T)) is { } underlying
            ? $"{underlying.Name}?"
            : typeof(T).Name;
        throw new ArgumentException(
            $"There is no default serde for {name}: set {option}, for example to Serdes.Json(…).",
            option
        );
    }

    /// <summary>Returns the built-in serde for a type; null if there is none.</summary>
    internal static ISerde<T>? FindDefault<T>()
    {
        object? serde = null;
        if (typeof(T) == typeof(string))
            serde = String;
        else if (typeof(T) == typeof(byte[]))
            serde = ByteArray;
        else if (typeof(T) == typeof(ReadOnlyMemory<byte>))
            serde = Memory;
        else if (typeof(T) == typeof(int))
            serde = Int32;
        else if (typeof(T) == typeof(long))
            serde = Int64;
        else if (typeof(T) == typeof(double))
            serde = Double;
        else if (typeof(T) == typeof(System.Guid))
            serde = Guid;
        else if (typeof(T) == typeof(ReadOnlyMemory<byte>?))
            serde = Nullable(Memory);
        else if (typeof(T) == typeof(int?))
            serde = Nullable(Int32);
        else if (typeof(T) == typeof(long?))
            serde = Nullable(Int64);
        else if (typeof(T) == typeof(double?))
            serde = Nullable(Double);
        else if (typeof(T) == typeof(System.Guid?))
            serde = Nullable(Guid);
        return (ISerde<T>?)serde;
    }
}
