using System.Numerics;
using System.Runtime.CompilerServices;
using RaftLog.Net;
using RaftLog.PeerProtocol;
using RaftLog.Replication;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>
/// Divides the broker's memory between its pools, queues and caches (docs/operating/limits.md). A component's share can
/// lower its default or configured limit, but never raises that limit.
/// </summary>
/// <remarks>
/// The shares overlap, because one batch can be part of a request, the uncommitted backlog, the tail cache and a peer's
/// queue. They leave about a third for the state of partitions and groups, and for garbage.
/// </remarks>
/// <param name="Bytes">The bound on resident memory; null for none.</param>
/// <param name="UsesTls">True when a client listener uses TLS.</param>
internal readonly record struct MemoryBudget(long? Bytes, bool UsesTls = false)
{
    private const long MiB = 1 << 20;

    /// <summary>The memory used by the objects of one connection, excluding its socket buffers.</summary>
    private const int ConnectionOverheadBytes = 8 << 10;

    /// <summary>The buffers of OpenSSL and SslStream for one busy connection.</summary>
    private const int TlsOverheadBytes = 80 << 10;

    /// <summary>The memory used for one topic, partition or group of a request and its response.</summary>
    private const int RequestElementBytes = 1 << 10;

    /// <summary>The memory used by one idle replica.</summary>
    private const int ReplicaBytes = 16 << 10;

    internal int? Replicas => Bytes is null ? null : (int)Share(2 * ReplicaBytes, int.MaxValue);

    internal long TailCacheBytes => Share(16, 16 * MiB);

    internal int KeyMapBytes => (int)Share(16, int.MaxValue);

    /// <summary>The bytes that mirrors have fetched and not yet committed.</summary>
    internal int MirrorBytes => (int)Share(8, 32 * MiB);

    /// <summary>The largest request, and the largest batch after decompression.</summary>
    internal int RequestBytes => (int)Share(8, int.MaxValue);

    /// <summary>
    /// The size limit for an admin request's body or the records that it scans. Their JSON form needs several times as
    /// much memory.
    /// </summary>
    internal int AdminRequestBytes => (int)Share(32, 64 * MiB);

    /// <summary>The maximum number of concurrent bulk admin requests.</summary>
    internal int AdminRequests => (int)Math.Clamp(Share(16, long.MaxValue) / AdminRequestBytes, 2, 16);

    /// <summary>
    /// The bytes of free record buffers kept during a burst. Dropped buffers would stay resident as garbage while new
    /// ones are allocated.
    /// </summary>
    internal long IdleBufferBytes => Share(2, 512 * MiB);

    /// <summary>
    /// The connection limit. A paused connection holds one or two input blocks; an idle connection holds none.
    /// </summary>
    internal int Connections =>
        (int)
            Math.Min(
                Share(3, long.MaxValue)
                    / ((2 * Sockets.BlockBytes) + ConnectionOverheadBytes + (UsesTls ? TlsOverheadBytes : 0)),
                int.MaxValue
            );

    internal SocketBuffers Sockets
    {
        get
        {
            if (Bytes is null)
                return new SocketBuffers();
            var block = 1 << BitOperations.Log2((ulong)Math.Max(8 << 10, Share(32 << 10, SocketBlockPool.BlockBytes)));
            return new SocketBuffers
            {
                BlockBytes = block,
                PipeBytesMax = block,
                SendBytesMax = block * 8,
            };
        }
    }

    /// <summary>The resident memory of a broker without data: code, stacks and GC generation 0.</summary>
    private static long RuntimeBytes => (RuntimeFeature.IsDynamicCodeCompiled ? 128 : 64) * MiB;

    internal ConnectionLimits Apply(ConnectionLimits options) =>
        options with
        {
            RequestBytesMax = Math.Min(options.RequestBytesMax, RequestBytes),
            RequestMemoryBytesMax = Share(8, options.RequestMemoryBytesMax),
            UnsentBytesMax = Share(1024, options.UnsentBytesMax),
            UnsentBytesTotalMax = Share(16, options.UnsentBytesTotalMax),
            UnsentBytesHardMax = Share(8, options.UnsentBytesHardMax),
            RequestElementsMax = (int)Share(2 * RequestElementBytes, options.RequestElementsMax),
            SendBytesMax = Sockets.SendBytesMax,
            UnauthenticatedConnectionsMax = (int)Share(
                8 * options.UnauthenticatedRequestBytesMax,
                options.UnauthenticatedConnectionsMax
            ),
        };

    internal FetchOptions Apply(FetchOptions options) =>
        options with
        {
            RetainedBytesMax = Share(128, options.RetainedBytesMax),
            SessionPartitionsMax = (int)Share(32 * 200, options.SessionPartitionsMax),
        };

    internal ReplicationOptions Apply(ReplicationOptions options) =>
        options with
        {
            UncommittedBytesMax = Share(32, options.UncommittedBytesMax),
            UncommittedBytesTotalMax = Share(16, options.UncommittedBytesTotalMax),
            UnwrittenBytesTotalMax = Share(8, options.UnwrittenBytesTotalMax),
            OutgoingSnapshotBytesMax = Share(32, options.OutgoingSnapshotBytesMax),
        };

    internal RemoteStorageOptions Apply(RemoteStorageOptions options) =>
        options with
        {
            ObjectBytes = (int)Share(16 * options.ConcurrentUploads, options.ObjectBytes),
            CacheBytes = Share(8, options.CacheBytes),
        };

    internal PeerTransportOptions Apply(PeerTransportOptions options) =>
        options with
        {
            AppendQueueBytesMax = Share(8, options.AppendQueueBytesMax),
            BulkQueueBytesMax = Share(32, options.BulkQueueBytesMax),
            ControlQueueBytesMax = Share(32, options.ControlQueueBytesMax),
        };

    /// <summary>
    /// Divides the budget, minus the runtime's memory, by <paramref name="parts"/>, and caps the result at
    /// <paramref name="max"/>.
    /// </summary>
    private long Share(int parts, long max) =>
        Bytes is { } bytes ? Math.Min(Math.Max(bytes - RuntimeBytes, 32 * MiB) / parts, max) : max;
}
