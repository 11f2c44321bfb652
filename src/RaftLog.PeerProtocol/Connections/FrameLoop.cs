using System.IO.Pipelines;
using RaftLog.Net;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Reads frames from a connection until it ends.</summary>
internal static class FrameLoop
{
    /// <summary>
    /// Responses, including pongs, are sent after this many bytes of a backlog. Any frame that is read in place fits.
    /// </summary>
    private const int BatchBytesMax = 2 * FrameCollector.CollectedBytesMin;

    /// <summary>Runs until the other end closes between two frames.</summary>
    /// <exception cref="PeerProtocolException">The peer sent an invalid frame.</exception>
    /// <exception cref="IOException">The connection broke, or ended within a frame.</exception>
    internal static async Task RunAsync(
        PipeReader input,
        FrameReceiver frames,
        Liveness liveness,
        PeerCounters counters
    )
    {
        var turn = new ThreadTimeSlice();
        try
        {
            while (true)
            {
                var result = await input.ReadAsync();
                if (result.IsCanceled)
                    throw new IOException("the connection was closed by this broker");
                liveness.RecordActivity();
                var hasMore = result.Buffer.Length > BatchBytesMax;
                var buffer = hasMore ? result.Buffer.Slice(0, BatchBytesMax) : result.Buffer;
                var arrived = buffer.Length;
                using (SendBatch.Begin())
                    frames.Take(ref buffer);
                Interlocked.Add(ref counters.BytesReceived, arrived - buffer.Length);
                var isTruncated = !buffer.IsEmpty || frames.IsWithinFrame;
                input.AdvanceTo(buffer.Start, buffer.End);
                if (hasMore || !result.IsCompleted)
                {
                    await turn.YieldIfDueAsync(arrived - buffer.Length);
                    continue;
                }

                if (isTruncated)
                    throw new IOException("the connection was closed in the middle of a frame");
                return;
            }
        }
        finally
        {
            frames.Abandon();
        }
    }
}
