using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Serialization;

/// <summary>Warns of serializers that silently change what the application sends or reads. Event ids 40-49.</summary>
internal static partial class SerdeChecks
{
    /// <inheritdoc cref="ICheckedSerde.FindProblems"/>
    internal static List<string> FindProblems(bool isWriting, params object?[] serdes) =>
        [
            .. serdes
                .OfType<ICheckedSerde>()
                .SelectMany(serde => serde.FindProblems(isWriting))
                .Select(static problem => problem.Message)
                .Distinct(),
        ];

    /// <exception cref="ArgumentException">A serde must not be used in this direction.</exception>
    internal static void LogProblems(RaftLogClientOptions options, bool isWriting, params object?[] serdes)
    {
        foreach (var problem in FindProblems(isWriting, serdes))
            SerializationProblem(LoggerOf(options), problem);
    }

    /// <summary>
    /// Makes the built-in serializer of <c>ReadOnlyMemory</c> warn of a null. Returns any other as it is.
    /// </summary>
    internal static ISerializer<T> WarnOfNull<T>(ISerializer<T> serializer, RaftLogClientOptions options) =>
        serializer is MemorySerde ? (ISerializer<T>)(object)new NullWarning(LoggerOf(options)) : serializer;

    /// <summary>
    /// Makes the built-in JSON deserializer warn of a property name in another case. Returns any other as it is.
    /// </summary>
    [return: NotNullIfNotNull(nameof(deserializer))]
    internal static IDeserializer<T>? WarnOfCase<T>(IDeserializer<T>? deserializer, RaftLogClientOptions options) =>
        deserializer is JsonSerde<T> json ? new CaseWarning<T>(json, LoggerOf(options)) : deserializer;

    private static ILogger LoggerOf(RaftLogClientOptions options) =>
        options.LoggerFactory.CreateLogger("RaftLog.Client.Serialization");

    [LoggerMessage(40, LogLevel.Warning, "Serialization problem: {Problem}")]
    private static partial void SerializationProblem(ILogger logger, string problem);

    [LoggerMessage(
        41,
        LogLevel.Warning,
        "Null or default ReadOnlyMemory<byte> sent to {Topic}. It is written as empty, so it is neither a tombstone nor a missing key. To send null, use byte[] or ReadOnlyMemory<byte>?"
    )]
    private static partial void NullMemory(ILogger logger, string topic);

    [LoggerMessage(
        42,
        LogLevel.Warning,
        "JSON property \"{Written}\" in {Topic} is ignored, so {Type}.{Declared} keeps its default. Names are case-sensitive: for camelCase, pass options with JsonSerializerDefaults.Web to Serdes.Json"
    )]
    private static partial void CaseMismatch(
        ILogger logger,
        string written,
        string topic,
        string type,
        string declared
    );

    private sealed class CaseWarning<T>(JsonSerde<T> json, ILogger log) : IDeserializer<T>
    {
        private int _hasWarned;

        public T Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
        {
            var value = json.Deserialize(data, context);
            if (
                _hasWarned == 0
                && json.FindCaseMismatch(data) is var (written, declared)
                && Interlocked.Exchange(ref _hasWarned, 1) == 0
            )
                CaseMismatch(log, written, context.Topic, typeof(T).Name, declared);
            return value;
        }
    }

    /// <summary>
    /// A null converts to the same value as <c>ReadOnlyMemory.Empty</c>, which must not delete a key.
    /// </summary>
    private sealed class NullWarning(ILogger log) : ISerializer<ReadOnlyMemory<byte>>
    {
        private int _hasWarned;

        public void Serialize(ReadOnlyMemory<byte> value, IBufferWriter<byte> writer, in SerializationContext context)
        {
            if (value.Equals(default) && Interlocked.Exchange(ref _hasWarned, 1) == 0)
                NullMemory(log, context.Topic);
            writer.Write(value.Span);
        }
    }
}
