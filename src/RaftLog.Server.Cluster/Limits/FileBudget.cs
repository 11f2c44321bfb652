using System.Runtime.CompilerServices;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>Divides the open file limit between segment files and sockets (docs/operating/limits.md).</summary>
/// <param name="Limit">The broker's part of <c>RLIMIT_NOFILE</c>.</param>
internal readonly record struct FileBudget(int Limit)
{
    /// <summary>The limit that is assumed where the system has none, or a higher one.</summary>
    internal const int LimitMax = 1 << 20;

    private const int PoolMin = 16;

    internal int AdminConnections => Math.Max(PoolMin, Limit / 32);

    /// <summary>Connections from other brokers. The same number is left free for connections to them.</summary>
    internal int PeerConnections => Math.Clamp(Limit / 16, PoolMin, 512);

    internal int SegmentFiles => Math.Max(PoolMin, Remainder * 2 / 5);

    internal int ClientConnections => Math.Max(PoolMin, Remainder - SegmentFiles);

    /// <summary>
    /// Descriptors for the runtime, listeners and short-lived files. With the JIT, each loaded assembly takes two.
    /// </summary>
    private static int Overhead => RuntimeFeature.IsDynamicCodeCompiled ? 384 : 96;

    private int Remainder => Limit - Overhead - AdminConnections - (2 * PeerConnections);
}
