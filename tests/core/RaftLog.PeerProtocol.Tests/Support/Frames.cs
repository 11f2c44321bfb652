using System.Buffers;
using RaftLog.Net;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>Encodes and decodes frames.</summary>
internal static class Frames
{
    internal static readonly NodeId From = new(1);
    internal static readonly NodeId To = new(2);
    internal static readonly RaftGroupId Group = new(new Guid("11111111-2222-3333-4444-555555555555"), 7);
    internal static readonly Guid ReplicaA = new("aaaaaaaa-0000-0000-0000-000000000001");
    internal static readonly Guid ReplicaB = new("bbbbbbbb-0000-0000-0000-000000000002");

    /// <summary>A message of the given kind, with default content.</summary>
    internal static RaftMessage Message(RaftMessageKind kind, int term) =>
        new()
        {
            Kind = kind,
            From = From,
            To = To,
            FromReplica = ReplicaA,
            ToReplica = ReplicaB,
            Term = new Term(term),
        };

    /// <summary>Returns the bytes that <paramref name="write"/> writes.</summary>
    internal static byte[] Write(Action<FrameBuffer> write)
    {
        using var pool = new SocketBlockPool();
        var buffer = new FrameBuffer(pool);
        write(buffer);
        PeerFrameEncoder.CloseOpen(buffer);
        var bytes = buffer.Segments.SelectMany(static segment => segment).ToArray();
        Assert.Equal(bytes.Length, buffer.Length);
        buffer.Reset();
        return bytes;
    }

    internal static byte[] OfMessage(RaftGroupId group, RaftMessage message) =>
        Write(buffer =>
        {
            PeerFrameEncoder.OpenMessages(buffer, FrameType.Messages);
            RaftMessageCodec.Write(buffer, group, message);
            buffer.Count++;
        });

    internal static byte[] OfAppend(RaftGroupId group, RaftMessage message, List<LogEntry> entries) =>
        Write(buffer =>
        {
            PeerFrameEncoder.OpenMessages(buffer, FrameType.Appends);
            RaftMessageCodec.Write(buffer, group, message);
            EntryCodec.Write(buffer, message, entries);
            buffer.Count++;
        });

    /// <summary>An AppendEntries frame with one entry of each length; see <see cref="Content"/>.</summary>
    internal static byte[] OfEntries(PayloadPool pool, int[] payloadBytes)
    {
        var entries = payloadBytes.Select(
            (length, i) =>
                new LogEntry
                {
                    Kind = EntryKind.Data,
                    Index = new LogIndex(i + 1),
                    Term = new Term(1),
                    BaseOffset = new Offset(i),
                    IndexSpan = 1,
                    Payload = pool.Copy(Content(length)),
                }
        );
        return OfAppend(Group, Message(RaftMessageKind.AppendEntries, term: 1), [.. entries]);
    }

    internal static byte[] Content(int length)
    {
        var content = new byte[length];
        for (var i = 0; i < length; i++)
            content[i] = (byte)((i * 31) + (i >> 8) + length);
        return content;
    }

    /// <summary>Wraps a body in a frame with valid checksums.</summary>
    internal static byte[] Wrap(FrameType type, ReadOnlySpan<byte> body, FrameFlags flags = FrameFlags.None)
    {
        var frame = new byte[FrameHeader.Bytes + body.Length];
        body.CopyTo(frame.AsSpan(FrameHeader.Bytes));
        FrameHeader.Write(frame, body.Length, type, flags, Records.Crc32C.Compute(body));
        return frame;
    }

    /// <summary>Reads the only frame in <paramref name="bytes"/>, cut into segments of the given length.</summary>
    internal static bool TryDecode(
        byte[] bytes,
        RecordingSink sink,
        int segmentBytes = int.MaxValue,
        PayloadPool? pool = null
    )
    {
        var buffer = Segments.Of(bytes, segmentBytes);
        Assert.Equal(FrameReadStatus.Done, FrameHeader.TryReadFrame(ref buffer, 1 << 24, out var header, out var body));
        Assert.True(buffer.IsEmpty);
        return new FrameDecoder(From, To, pool ?? new PayloadPool(poisonOnReturn: true)).TryDecode(header, body, sink);
    }

    internal static FrameReadStatus Look(ReadOnlySpan<byte> bytes)
    {
        var buffer = new ReadOnlySequence<byte>(bytes.ToArray());
        return FrameHeader.TryReadFrame(ref buffer, 1 << 24, out _, out _);
    }
}

/// <summary>A multi-segment byte sequence, as a pipe returns it.</summary>
internal sealed class Segments : ReadOnlySequenceSegment<byte>
{
    internal static ReadOnlySequence<byte> Of(byte[] bytes, int segmentBytes)
    {
        if (bytes.Length <= segmentBytes)
            return new ReadOnlySequence<byte>(bytes);
        var first = new Segments { Memory = bytes.AsMemory(0, segmentBytes) };
        var last = first;
        for (var at = segmentBytes; at < bytes.Length; at += segmentBytes)
        {
            var next = new Segments
            {
                Memory = bytes.AsMemory(at, Math.Min(segmentBytes, bytes.Length - at)),
                RunningIndex = at,
            };
            last.Next = next;
            last = next;
        }

        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }
}
