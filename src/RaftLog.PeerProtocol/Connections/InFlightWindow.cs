namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Limits the entry bytes that a connection has written but the peer has not yet read. With a slow peer, the two
/// kernels would buffer about 30 MB, and heartbeats would queue behind that data. Data over the limit waits in the
/// sender instead, where heartbeats have priority.
/// </summary>
/// <remarks>
/// A ping periodically follows the entries. The ping's number encodes the total bytes written before it. Not
/// thread-safe.
/// </remarks>
/// <param name="bytesMax">The in-flight bytes at which writing pauses. A single write may overshoot this limit.</param>
internal struct InFlightWindow(long bytesMax)
{
    /// <summary>The number of a flow-control ping that confirms no bytes.</summary>
    internal const ulong KeepAliveNumber = FlowControlBit;

    /// <summary>Distinguishes flow-control pings from other pings, which are numbered from 1.</summary>
    private const ulong FlowControlBit = 1UL << 63;

    private long _writtenBytes;
    private long _pingedBytes;
    private long _acknowledgedBytes;

    /// <summary>True when more may be written.</summary>
    internal readonly bool IsOpen => _writtenBytes - _acknowledgedBytes < bytesMax;

    /// <summary>Counts bytes that are about to be written.</summary>
    /// <returns>The number of a ping to send after these bytes, or null if no ping is due.</returns>
    internal ulong? Write(long bytes)
    {
        _writtenBytes += bytes;
        if (_writtenBytes - _pingedBytes < bytesMax / 4)
            return null;
        _pingedBytes = _writtenBytes;
        return FlowControlBit | (ulong)_writtenBytes;
    }

    /// <summary>Handles a pong. Returns false if it does not belong to a flow-control ping.</summary>
    internal bool TryAcknowledge(ulong number)
    {
        if ((number & FlowControlBit) == 0)
            return false;
        _acknowledgedBytes = Math.Clamp((long)(number & ~FlowControlBit), _acknowledgedBytes, _writtenBytes);
        return true;
    }
}
