using System.IO.Pipelines;
using RaftLog.Net;
using RaftLog.Primitives;

namespace RaftLog.PeerProtocol.Connections;

/// <summary>Reads frames from a connection until it ends.</summary>
internal static class FrameLoop
{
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
                var buffer = result.Buffer;
                var arrived = buffer.Length;
                using (SendBatch.Begin())
                    frames.Take(ref buffer);
                Interlocked.Add(ref counters.BytesReceived, arrived - buffer.Length);
                var isTruncated = !buffer.IsEmpty || frames.IsWithinFrame;
                input.AdvanceTo(buffer.Start, buffer.End);
                if (!result.IsCompleted)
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
