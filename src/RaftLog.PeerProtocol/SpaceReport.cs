using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>A broker's free disk space, as judged by its own <see cref="FreeSpaceRule"/> (ADR 0042).</summary>
/// <param name="Level">The broker's verdict.</param>
/// <param name="InFlightBytesMax">The uncommitted bytes of one leading broker that a full disk can still write.</param>
public readonly record struct SpaceReport(SpaceLevel Level, long InFlightBytesMax);
