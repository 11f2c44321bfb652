namespace RaftLog.Client;

/// <summary>Deserializes keys or values. Must be thread-safe.</summary>
public interface IDeserializer<out T>
{
    /// <summary>
    /// Reads one value. The bytes are valid during the call only. Never called for null, which becomes
    /// <typeparamref name="T"/>'s default.
    /// </summary>
    T Deserialize(ReadOnlySpan<byte> data, in SerializationContext context);
}
