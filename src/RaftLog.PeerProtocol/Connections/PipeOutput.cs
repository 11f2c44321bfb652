using System.Buffers;
using System.IO.Pipelines;
using RaftLog.Net;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Writes to a connection's pipe. The pipe holds no buffer between two writes.</summary>
/// <param name="liveness">Notified when a large write makes progress.</param>
internal sealed class PipeOutput(PipeWriter pipe, Liveness liveness) : IPeerOutput
{
    /// <summary>Large writes are flushed in parts, so that the liveness check sees progress on a slow link.</summary>
    internal const int FlushBytesMax = 256 * 1024;

    private const int LargeBytesMin = 64 * 1024;
    private const int UninterruptedBytesMax = 2 << 20;

    /// <summary>Creates the output of a dialled or TLS connection. The stream stays open.</summary>
    internal static PipeOutput Over(Stream stream, MemoryPool<byte> blocks, Liveness liveness) =>
        new(
            PipeWriter.Create(stream, new StreamPipeWriterOptions(blocks, SocketBlockPool.BlockBytes, leaveOpen: true)),
            liveness
        );

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        pipe.Write(bytes.Span);
        return FlushAsync(bytes.Length, cancellationToken);
    }

    public async ValueTask WriteAsync(List<ArraySegment<byte>> segments)
    {
        var unflushed = 0;
        foreach (var segment in segments)
        {
            for (var offset = 0; offset < segment.Count; )
            {
                var count = Math.Min(FlushBytesMax - unflushed, segment.Count - offset);
                pipe.Write(segment.AsSpan(offset, count));
                (offset, unflushed) = (offset + count, unflushed + count);
                if (unflushed < FlushBytesMax)
                    continue;
                await FlushAsync(unflushed, CancellationToken.None);
                unflushed = 0;

                // While the peer keeps up, a huge entry would occupy a socket thread without a pause.
                if (offset >= UninterruptedBytesMax)
                    await Task.Yield();
            }
        }

        if (unflushed > 0)
            await FlushAsync(unflushed, CancellationToken.None);
    }

    private async ValueTask FlushAsync(int bytes, CancellationToken cancellationToken)
    {
        try
        {
            if (await pipe.FlushAsync(cancellationToken) is { IsCanceled: true } or { IsCompleted: true })
                throw new IOException("the connection was closed");
        }
        catch (Exception e)
        {
            // Returns the unsent buffers.
            await pipe.CompleteAsync(e);
            throw;
        }

        if (bytes >= LargeBytesMin)
            liveness.RecordActivity();
    }
}
