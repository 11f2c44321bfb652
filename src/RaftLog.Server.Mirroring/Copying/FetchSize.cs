namespace RaftLog.Server.Mirroring.Copying;

/// <summary>
/// Sizes the fetches of one connection so that a response arrives well within the request timeout. A response is larger
/// than the buffers that the pool keeps only if a long round trip calls for that.
/// </summary>
internal sealed class FetchSize
{
    /// <summary>With the partitions' headers, this fits into a slab of the pool.</summary>
    internal const int NearbyBytesMax = 1792 << 10;

    private static readonly TimeSpan WantedDuration = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortRoundTrip = TimeSpan.FromMilliseconds(5);

    private bool _isNearby;

    internal int Bytes { get; private set; } = CopyMemory.ResponseBytesMin;

    /// <summary>Grows at most fourfold, because a link's buffers make a small response look fast.</summary>
    internal void Fetched(long bytes, TimeSpan duration)
    {
        _isNearby |= duration < ShortRoundTrip;
        var affordable = bytes * Math.Min(4, WantedDuration / TimeSpan.FromTicks(Math.Max(1, duration.Ticks)));

        // A small, fast response only shows that the source had no more.
        Bytes = (int)
            Math.Clamp(
                affordable > Bytes || duration > WantedDuration ? affordable : Bytes,
                CopyMemory.ResponseBytesMin,
                _isNearby ? NearbyBytesMax : CopyMemory.ResponseBytesMax
            );
    }

    internal void Reset() => (Bytes, _isNearby) = (CopyMemory.ResponseBytesMin, false);
}
