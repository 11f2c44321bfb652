namespace RaftLog.PeerProtocol.Connections;

/// <summary>The queue limits of a <see cref="FrameSender"/>.</summary>
/// <param name="ControlBytesMax">The maximum queued bytes of control messages, such as votes and heartbeats.</param>
/// <param name="DataBytesMax">The maximum queued bytes of entries, chunks and requests.</param>
/// <param name="FrameBytesMax">The longest frame.</param>
/// <param name="InFlightBytesMax">
/// The maximum data bytes written but not yet read by the peer; see <see cref="InFlightWindow"/>.
/// </param>
internal readonly record struct SenderLimits(
    long ControlBytesMax,
    long DataBytesMax,
    int FrameBytesMax,
    long InFlightBytesMax = long.MaxValue
);
