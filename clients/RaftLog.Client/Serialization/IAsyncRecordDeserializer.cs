using RaftLog.Client.Serialization;

namespace RaftLog.Client;

/// <summary>
/// An asynchronous deserializer, for example one that calls a schema registry. Implement only
/// <see cref="DeserializeAsync"/>, and use it wherever an <see cref="IDeserializer{T}"/> of the same type is accepted.
/// Must be thread-safe.
/// </summary>
/// <remarks>
/// A reader or consumer awaits one record at a time. Calling the inherited synchronous method blocks the thread.
/// </remarks>
public interface IAsyncRecordDeserializer<T> : IDeserializer<T>
{
    /// <summary>
    /// Reads one value. Never called for null. An exception becomes a <see cref="RecordFormatException"/>.
    /// </summary>
    /// <param name="data">Valid until the returned task completes.</param>
    /// <param name="context">The record's topic and headers.</param>
    /// <param name="ct">Cancelled when the reading ends.</param>
    ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken ct);

    T IDeserializer<T>.Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
    {
        using var blocking = SynchronizationContextScope.Enter();
        return DeserializeAsync(data.ToArray(), context, CancellationToken.None).AsTask().GetAwaiter().GetResult();
    }
}
