using System.Buffers;
using RaftLog.Client.Serialization;

namespace RaftLog.Client;

/// <summary>
/// An asynchronous serializer, for example one that calls a schema registry. Implement only
/// <see cref="SerializeAsync"/>, and use it wherever an <see cref="ISerializer{T}"/> is accepted. Must be thread-safe.
/// </summary>
/// <remarks>
/// A producer keeps the order of its calls for each topic, so a slow call delays the topic's later records. A call that
/// exceeds <see cref="ProducerOptions{TKey,TValue}.DeliveryTimeout"/> fails its record. Calling the inherited
/// synchronous method blocks the thread.
/// </remarks>
public interface IAsyncRecordSerializer<in T> : ISerializer<T>
{
    /// <summary>Writes one value. Never called for null.</summary>
    /// <param name="value">The key or value.</param>
    /// <param name="writer">Valid until the returned task completes.</param>
    /// <param name="context">The record's topic and headers.</param>
    /// <param name="ct">The token of the call that sends the record.</param>
    ValueTask SerializeAsync(T value, IBufferWriter<byte> writer, SerializationContext context, CancellationToken ct);

    void ISerializer<T>.Serialize(T value, IBufferWriter<byte> writer, in SerializationContext context)
    {
        using var blocking = SynchronizationContextScope.Enter();
        SerializeAsync(value, writer, context, CancellationToken.None).AsTask().GetAwaiter().GetResult();
    }
}
