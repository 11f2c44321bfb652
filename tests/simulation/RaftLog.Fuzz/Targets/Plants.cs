using System.Buffers.Binary;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Fuzz.Targets;

/// <summary>
/// Wraps the real decoders with planted bugs that real brokers have had. A clean fuzz run means nothing unless the
/// fuzzer finds these bugs.
/// </summary>
internal static class Plants
{
    public static IReadOnlyList<FuzzTarget> Create() =>
        [
            new RequestTarget(
                "plant-count",
                "memory taken for an array's count before it is compared with what is left",
                UncheckedCount
            ),
            new RequestTarget("plant-length", "an unchecked string length", UncheckedLength),
            new RequestTarget(
                "plant-loop",
                "an unchecked tagged field count, with no check for the end of the input",
                UncheckedLoop
            ),
            new RequestTarget("plant-status", "a body that is cut short taken for a complete one", SwallowedFailure),
            new SegmentTarget(
                "plant-recovery",
                "segments read back without looking at any checksum",
                NaiveRecovery.ReadAll
            ),
        ];

    /// <summary>Allocates the leading array of Metadata v1-8 without validating its count.</summary>
    private static DecodeStatus UncheckedCount(
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset,
        out IWireMessage? body,
        out string? problem
    )
    {
        var bytes = frame.Span[bodyOffset..];
        if (header is { RequestApiKey: ApiKey.Metadata, RequestApiVersion: < 9 } && bytes.Length >= sizeof(int))
        {
            var count = BinaryPrimitives.ReadInt32BigEndian(bytes);
            if (count > 0)
                GC.KeepAlive(new bool[count]);
        }

        return RequestDecoder.TryReadBody(frame, header, bodyOffset, out body, out problem);
    }

    /// <summary>Slices the leading string of Heartbeat v0-3 without validating its length.</summary>
    private static DecodeStatus UncheckedLength(
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset,
        out IWireMessage? body,
        out string? problem
    )
    {
        var bytes = frame.Span[bodyOffset..];
        if (header is { RequestApiKey: ApiKey.Heartbeat, RequestApiVersion: < 4 } && bytes.Length >= sizeof(short))
        {
            var length = BinaryPrimitives.ReadInt16BigEndian(bytes);
            if (length > 0)
                _ = bytes.Slice(sizeof(short), length).Length;
        }

        return RequestDecoder.TryReadBody(frame, header, bodyOffset, out body, out problem);
    }

    /// <summary>
    /// Loops over the tagged fields of ListGroups v3, its only content, without validating their count. Reads zeros
    /// past the end.
    /// </summary>
    private static DecodeStatus UncheckedLoop(
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset,
        out IWireMessage? body,
        out string? problem
    )
    {
        if (header is { RequestApiKey: ApiKey.ListGroups, RequestApiVersion: 3 })
        {
            var bytes = frame.Span[bodyOffset..];
            uint count = 0;
            var at = 0;
            while (at < Math.Min(bytes.Length, 5) && (bytes[at] & 0x80) != 0)
                count = (count << 7) | (uint)(bytes[at++] & 0x7f);
            // Bounded by time, so that on any machine it counts as slow but ends before the watchdog fires.
            var deadline = Environment.TickCount64 + 2000;
            var sum = 0L;
            for (uint i = 0; i < count && Environment.TickCount64 < deadline; i++)
                sum = (sum * 31) + (at < bytes.Length ? bytes[at] : (long)(i & 1));
            GC.KeepAlive(sum);
        }

        return RequestDecoder.TryReadBody(frame, header, bodyOffset, out body, out problem);
    }

    /// <summary>Accepts any malformed FindCoordinator request, as if it were a quirk of an old client.</summary>
    private static DecodeStatus SwallowedFailure(
        ReadOnlyMemory<byte> frame,
        RequestHeader header,
        int bodyOffset,
        out IWireMessage? body,
        out string? problem
    )
    {
        var status = RequestDecoder.TryReadBody(frame, header, bodyOffset, out body, out problem);
        if (header.RequestApiKey != ApiKey.FindCoordinator)
            return status;
        problem = null;
        return DecodeStatus.Done;
    }
}
