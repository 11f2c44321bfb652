using System.Buffers;

namespace RaftLog.Client;

/// <summary>Serializes keys or values. Must be thread-safe.</summary>
public interface ISerializer<in T>
{
    /// <summary>Writes one value. Never called for null: that is a record without a key, or a tombstone.</summary>
    void Serialize(T value, IBufferWriter<byte> writer, in SerializationContext context);
}
