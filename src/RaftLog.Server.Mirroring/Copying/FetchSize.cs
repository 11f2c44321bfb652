namespace RaftLog.Server.Mirroring.Copying;

/// <summary>Sizes the fetches of one connection so that a response arrives well within the request timeout.</summary>
internal sealed class FetchSize
{
    private static readonly TimeSpan WantedDuration = TimeSpan.FromSeconds(2);

    internal int Bytes { get; private set; } = CopyMemory.ResponseBytesMin;

    /// <summary>Grows at most fourfold, because a link's buffers make a small response look fast.</summary>
    internal void Fetched(long bytes, TimeSpan duration)
    {
        var affordable = bytes * Math.Min(4, WantedDuration / TimeSpan.FromTicks(Math.Max(1, duration.Ticks)));

        // A small, fast response only shows that the source had no more.
        if (affordable > Bytes || duration > WantedDuration)
            Bytes = (int)Math.Clamp(affordable, CopyMemory.ResponseBytesMin, CopyMemory.ResponseBytesMax);
    }

    internal void Reset() => Bytes = CopyMemory.ResponseBytesMin;
}
