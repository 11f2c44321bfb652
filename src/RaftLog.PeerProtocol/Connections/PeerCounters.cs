namespace RaftLog.PeerProtocol.Connections;

/// <summary>Traffic counters for one peer. Thread-safe.</summary>
internal sealed class PeerCounters
{
    internal long BytesSent;
    internal long BytesReceived;
    internal long Dropped;
    internal long Superseded;
    internal long Connects;
    internal long Writes;
    internal long RoundTripTicks = -1;

    internal void AddSent(long bytes)
    {
        Interlocked.Add(ref BytesSent, bytes);
        Interlocked.Increment(ref Writes);
    }
}
