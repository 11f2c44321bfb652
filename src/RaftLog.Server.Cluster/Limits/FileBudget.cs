using System.Runtime.CompilerServices;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>Divides the open file limit between segment files and sockets (docs/operating/limits.md).</summary>
/// <param name="Limit">The broker's part of <c>RLIMIT_NOFILE</c>.</param>
internal readonly record struct FileBudget(int Limit)
{
    /// <summary>The open file limit to assume if the operating system sets no limit, or a higher limit.</summary>
    internal const int LimitMax = 1 << 20;

    private const int PoolMin = 16;

    /// <summary>The descriptors of the socket threads, whose number depends on the CPUs.</summary>
    internal int PollerFiles { get; init; }

    internal int AdminConnections => Math.Max(PoolMin, Limit / 32);

    /// <summary>
    /// The maximum number of inbound connections from other brokers. The same number of file descriptors is left free
    /// for outbound connections to brokers.
    /// </summary>
    internal int PeerConnections => Math.Clamp(Limit / 8, 2 * PoolMin, 2048);

    internal int SegmentFiles => Math.Max(PoolMin, Remainder * 2 / 5);

    internal int ClientConnections => Math.Max(PoolMin, Remainder - SegmentFiles);

    /// <summary>
    /// Descriptors for the runtime, listeners and short-lived files. With the JIT, each loaded assembly takes two.
    /// </summary>
    private static int Overhead => RuntimeFeature.IsDynamicCodeCompiled ? 384 : 96;

    private int Remainder => Limit - Overhead - PollerFiles - AdminConnections - (2 * PeerConnections);
}
