using System.Buffers;
using System.IO.Pipelines;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Writes to an accepted connection's pipe. The flush waits while the peer is not reading.</summary>
/// <param name="pipe">The connection's output.</param>
/// <param name="liveness">Notified when a large write completes.</param>
internal sealed class PipeOutput(PipeWriter pipe, Liveness liveness) : IPeerOutput
{
    private const int PieceBytesMax = 256 * 1024;
    private const int LargeBytesMin = 64 * 1024;

    /// <inheritdoc/>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        Require(await pipe.WriteAsync(bytes, cancellationToken));

    /// <inheritdoc/>
    public async ValueTask WriteAsync(List<ArraySegment<byte>> segments)
    {
        foreach (var segment in segments)
        {
            for (var offset = 0; offset < segment.Count; offset += PieceBytesMax)
            {
                var piece = segment.AsMemory(offset, Math.Min(PieceBytesMax, segment.Count - offset));
                if (piece.Length < LargeBytesMin)
                {
                    pipe.Write(piece.Span);
                    continue;
                }

                Require(await pipe.WriteAsync(piece));
                liveness.RecordActivity();
            }
        }

        Require(await pipe.FlushAsync());
    }

    private static void Require(FlushResult result)
    {
        if (result.IsCompleted || result.IsCanceled)
            throw new IOException("the connection was closed");
    }
}
