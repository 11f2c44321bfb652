namespace RaftLog.PeerProtocol.Connections;

/// <summary>Writes to a TLS stream or to an accepted connection. Both copy the data.</summary>
/// <param name="liveness">Notified when a large write completes.</param>
internal sealed class StreamOutput(Stream stream, Liveness liveness) : IPeerOutput
{
    private const int PieceBytesMax = 256 * 1024;
    private const int LargeBytesMin = 64 * 1024;
    private const int UninterruptedBytesMax = 2 << 20;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(bytes, cancellationToken);
        await stream.FlushAsync(cancellationToken);
    }

    public async ValueTask WriteAsync(List<ArraySegment<byte>> segments)
    {
        foreach (var segment in segments)
        {
            for (var offset = 0; offset < segment.Count; offset += PieceBytesMax)
            {
                var piece = segment.AsMemory(offset, Math.Min(PieceBytesMax, segment.Count - offset));
                await stream.WriteAsync(piece);
                if (piece.Length >= LargeBytesMin)
                    liveness.RecordActivity();

                // While the peer keeps up, encrypting a huge entry would occupy a socket thread without a pause.
                if (offset >= UninterruptedBytesMax)
                    await Task.Yield();
            }
        }

        await stream.FlushAsync();
    }
}
