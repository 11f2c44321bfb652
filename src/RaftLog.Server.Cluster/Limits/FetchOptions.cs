namespace RaftLog.Server.Cluster.Limits;

internal sealed record FetchOptions
{
    /// <summary>
    /// A response may have this size unless memory is short. A fetch also waits for no more than this, whatever its
    /// <c>min.bytes</c>, because it reads its partitions again after each append.
    /// </summary>
    public const int SmallResponseBytes = 2 << 20;

    /// <summary>The maximum record bytes per response, unless a single batch is larger.</summary>
    public int ResponseBytesMax { get; init; } = new Configuration.NetworkOptions().FetchBytesMax;

    /// <summary>
    /// Once a response holds this much buffer memory, no more partitions are read for it. Even a small disk read holds
    /// a buffer of up to 64 KiB.
    /// </summary>
    public long RetainedBytesMax { get; init; } = 128 << 20;

    /// <summary>
    /// The maximum number of fetch sessions (<c>max.incremental.fetch.session.cache.slots</c>). Further clients get
    /// sessionless fetches.
    /// </summary>
    public int SessionsMax { get; init; } = 1000;

    /// <summary>The maximum number of partitions across all sessions. Each uses about 200 bytes.</summary>
    public int SessionPartitionsMax { get; init; } = 1_000_000;

    /// <summary>The minimum idle time before a session may be evicted.</summary>
    public TimeSpan SessionEvictionAge { get; init; } = TimeSpan.FromMinutes(2);
}
