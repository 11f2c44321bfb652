namespace RaftLog.PeerProtocol.Connections;

/// <summary>The queue limits of a <see cref="FrameSender"/>.</summary>
/// <param name="ControlBytesMax">The maximum queued bytes of control messages, such as votes and heartbeats.</param>
/// <param name="DataBytesMax">The queued bytes of entries, chunks and requests at which the data queue is full.</param>
/// <param name="FrameBytesMax">The longest frame.</param>
internal readonly record struct SenderLimits(long ControlBytesMax, long DataBytesMax, int FrameBytesMax);
