using RaftLog.Primitives;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>One partition's records, as received in a request.</summary>
/// <param name="bytes">The records, a part of the frame.</param>
/// <param name="frame">The payload that owns the frame; null if the frame is in the connection's buffer.</param>
/// <param name="payloads">The pool for copies of the records.</param>
internal readonly ref struct ReceivedRecords(ReadOnlySpan<byte> bytes, Payload? frame, PayloadPool payloads)
{
    internal ReadOnlySpan<byte> Bytes { get; } = bytes;

    /// <summary>The pool for copies of the records.</summary>
    internal PayloadPool Payloads { get; } = payloads;

    /// <summary>Returns the records as a separate, writable payload.</summary>
    internal Payload ToPayload() =>
        frame is not null && frame.Span.Overlaps(Bytes, out var start)
            ? frame.Extract(start, Bytes.Length)
            : Payloads.Copy(Bytes);
}
