using RaftLog.Net;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Reads frames from a connection until it ends.</summary>
/// <param name="input">The connection's input.</param>
/// <param name="frames">Splits the bytes into frames.</param>
/// <param name="liveness">Notified of each read.</param>
/// <param name="counters">Counts the bytes.</param>
internal sealed class FrameLoop(PeerInput input, PeerFrameReceiver frames, Liveness liveness, PeerCounters counters)
{
    /// <summary>
    /// Responses, including pongs, are sent after this many bytes of a backlog. Any frame without a payload buffer
    /// of its own fits.
    /// </summary>
    private const int BatchBytesMax = 2 * FrameCollector.CollectedBytesMin;

    /// <summary>A shorter remainder goes through the pipe, whose read also gets the next frames.</summary>
    private const int InPlaceBytesMin = 16 << 10;

    /// <summary>The bytes of one read must still be in the CPU cache when their checksum is computed.</summary>
    private const int InPlaceBytesMax = 256 << 10;

    private readonly ThreadTimeSlice? _timeSlice = ThreadTimeSlice.For(input.Pipe, TimeProvider.System);

    /// <summary>Runs until the other end closes between two frames.</summary>
    /// <exception cref="PeerProtocolException">The peer sent an invalid frame.</exception>
    /// <exception cref="IOException">The connection broke, or ended within a frame.</exception>
    internal async Task RunAsync()
    {
        try
        {
            while (true)
            {
                var result = await RestartSliceIfPending(input.Pipe.ReadAsync());
                if (result.IsCanceled)
                    throw new IOException("the connection was closed by this broker");
                var hasMore = result.Buffer.Length > BatchBytesMax;
                var buffer = hasMore ? result.Buffer.Slice(0, BatchBytesMax) : result.Buffer;
                var arrived = buffer.Length;
                liveness.RecordActivity();
                using (SendBatch.Begin())
                    frames.Take(ref buffer);
                var (taken, isTruncated) = (arrived - buffer.Length, !buffer.IsEmpty || frames.IsWithinFrame);
                Interlocked.Add(ref counters.BytesReceived, taken);
                input.Pipe.AdvanceTo(buffer.Start, buffer.End);
                if (!hasMore && result.IsCompleted)
                {
                    if (isTruncated)
                        throw Truncated();
                    return;
                }

                await YieldIfDueAsync(taken);

                // An incomplete large frame has consumed all that it was given, so the pipe is empty.
                if (!hasMore && frames.Missing.Length >= InPlaceBytesMin && input.CanReceiveInPlace)
                    await ReceiveInPlaceAsync();
            }
        }
        finally
        {
            frames.Abandon();
        }
    }

    private static IOException Truncated() => new("the connection was closed in the middle of a frame");

    /// <summary>Receives the remainder of a large frame directly into its payload, which saves a copy.</summary>
    private async ValueTask ReceiveInPlaceAsync()
    {
        while (frames.Missing is { Length: >= InPlaceBytesMin } missing)
        {
            var bytes = await RestartSliceIfPending(
                input.ReceiveInPlaceAsync(missing[..Math.Min(missing.Length, InPlaceBytesMax)])
            );
            if (bytes == 0)
                throw Truncated();
            liveness.RecordActivity();
            using (SendBatch.Begin())
                frames.Advance(bytes);
            Interlocked.Add(ref counters.BytesReceived, bytes);
            await YieldIfDueAsync(bytes);
        }
    }

    private ValueTask YieldIfDueAsync(long bytes) => _timeSlice?.YieldIfDueAsync(bytes) ?? default;

    /// <summary>While a read is pending, the thread serves other connections.</summary>
    private ValueTask<T> RestartSliceIfPending<T>(ValueTask<T> read)
    {
        if (!read.IsCompleted)
            _timeSlice?.Restart();
        return read;
    }
}
