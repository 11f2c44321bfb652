using System.Buffers;
using RaftLog.Primitives;

namespace RaftLog.Net;

/// <summary>
/// A frame's content as contiguous memory: the pipe's buffer if the frame fits in one segment, otherwise a
/// <see cref="Payload"/>. Valid until <see cref="Dispose"/> is called or the pipe is advanced.
/// </summary>
public readonly struct ContiguousFrame : IDisposable
{
    /// <summary>Makes <paramref name="content"/> contiguous.</summary>
    public ContiguousFrame(in ReadOnlySequence<byte> content, PayloadPool pool)
    {
        if (content.IsSingleSegment)
        {
            Memory = content.First;
            return;
        }

        Payload = pool.Rent((int)content.Length);
        content.CopyTo(Payload.Span);
        Memory = Payload.Memory;
    }

    /// <summary>Wraps a frame that is already contiguous, and takes ownership of the reference.</summary>
    public ContiguousFrame(Payload content)
    {
        Payload = content;
        Memory = content.Memory;
    }

    /// <summary>The content.</summary>
    public ReadOnlyMemory<byte> Memory { get; }

    /// <summary>
    /// The payload that holds the content, or null if the content is in the pipe's buffer. Callers use the payload to
    /// keep part of the content after the frame is disposed.
    /// </summary>
    public Payload? Payload { get; }

    /// <summary>Releases the payload, if any.</summary>
    public void Dispose() => Payload?.Release();
}
