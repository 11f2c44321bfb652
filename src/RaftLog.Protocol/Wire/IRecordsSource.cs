using System.Buffers;

namespace RaftLog.Protocol;

/// <summary>
/// A source of record batches (cached payloads, a read buffer) that copies them directly to the connection's pipe, so
/// that a fetch needs no intermediate array.
/// </summary>
public interface IRecordsSource
{
    /// <summary>Total length in bytes; must not change between sizing and writing.</summary>
    int Length { get; }

    /// <summary>Writes exactly <see cref="Length"/> bytes.</summary>
    void WriteTo(IBufferWriter<byte> output);
}
