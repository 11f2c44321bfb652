namespace RaftLog.PeerProtocol.Connections;

/// <summary>
/// Limits the entry bytes that a connection has written but the peer has not yet read. With a slow peer, the two kernels would buffer about 30 MB,
/// and heartbeats would queue behind that data. Data over the limit waits in the sender instead, where heartbeats have priority.
/// </summary>
/// <remarks>A ping periodically follows the entries. Its number encodes the total bytes written before it. Not thread-safe.</remarks>
/// <param name="bytesMax">The in-flight bytes at which writing pauses. A single write may overshoot this limit.</param>
internal struct InFlightWindow(long bytesMax)
{
    /// <summary>Distinguishes flow-control pings from other pings, which are numbered from 1.</summary>
    private const ulong Mark = 1UL << 63;

    private long _written;
    private long _asked;
    private long _taken;

    /// <summary>True when more may be written.</summary>
    internal readonly bool IsOpen => _written - _taken < bytesMax;

    /// <summary>Counts bytes that are about to be written.</summary>
    /// <returns>The number of a ping to send after these bytes, or null if no ping is due.</returns>
    internal ulong? Write(long bytes)
    {
        _written += bytes;
        if (_written - _asked < bytesMax / 4) return null;
        _asked = _written;
        return Mark | (ulong)_written;
    }

    /// <summary>Handles a pong. Returns false if it does not belong to a flow-control ping.</summary>
    internal bool TryTake(ulong number)
    {
        if ((number & Mark) == 0) return false;
        _taken = Math.Clamp((long)(number & ~Mark), _taken, _written);
        return true;
    }
}
