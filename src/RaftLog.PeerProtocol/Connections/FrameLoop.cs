using System.IO.Pipelines;
using RaftLog.Net;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Reads frames from a connection until it ends.</summary>
/// <param name="input">The connection's input.</param>
/// <param name="frames">Splits the bytes into frames.</param>
/// <param name="liveness">Notified of each read.</param>
/// <param name="counters">Counts the bytes.</param>
internal sealed class FrameLoop(PipeReader input, PeerFrameReceiver frames, Liveness liveness, PeerCounters counters)
{
    /// <summary>
    /// Responses, including pongs, are sent after this many bytes of a backlog. Any frame without a payload buffer
    /// of its own fits.
    /// </summary>
    private const int BatchBytesMax = 2 * FrameCollector.CollectedBytesMin;

    private readonly ThreadTimeSlice? _timeSlice = ThreadTimeSlice.For(input);

    /// <summary>Runs until the other end closes between two frames.</summary>
    /// <exception cref="PeerProtocolException">The peer sent an invalid frame.</exception>
    /// <exception cref="IOException">The connection broke, or ended within a frame.</exception>
    internal async Task RunAsync()
    {
        try
        {
            while (true)
            {
                // While a read is pending, the thread serves other connections.
                var read = input.ReadAsync();
                if (!read.IsCompleted)
                    _timeSlice?.Restart();
                var result = await read;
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
                input.AdvanceTo(buffer.Start, buffer.End);
                if (!hasMore && result.IsCompleted)
                {
                    if (isTruncated)
                        throw new IOException("the connection was closed in the middle of a frame");
                    return;
                }

                await (_timeSlice?.YieldIfDueAsync(taken) ?? default);
            }
        }
        finally
        {
            frames.Abandon();
        }
    }
}
