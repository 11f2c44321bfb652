using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Connections;

namespace RaftLog.Server.Taps;

/// <summary>Lets somebody watch produces and fetches for a while. With nobody watching, a request pays for one look at <see cref="AreOpen"/>. Any thread.</summary>
internal sealed class TrafficTaps
{
    /// <summary>Each is work for every request.</summary>
    internal const int OpenMax = 8;

    private readonly Lock _lock = new();
    private volatile TrafficTap[] _open = [];

    internal bool AreOpen => _open.Length > 0;

    /// <returns>False when too many are open.</returns>
    internal bool TryOpen(TrafficTap tap)
    {
        lock (_lock)
        {
            if (_open.Length == OpenMax) return false;
            _open = [.. _open, tap];
            return true;
        }
    }

    internal void Close(TrafficTap tap)
    {
        lock (_lock) _open = Array.FindAll(_open, other => other != tap);
    }

    /// <summary>A batch has been taken.</summary>
    internal void Produced(RaftGroupId group, int bytes, in ProduceTimes times)
    {
        foreach (var tap in _open) tap.Produced(group, bytes, times);
    }

    /// <summary>A batch is answered with an error.</summary>
    internal void Refused(RaftGroupId group, ErrorCode error, string? message)
    {
        foreach (var tap in _open) tap.Refused(group, error, message);
    }

    /// <summary>A fetch of a partition is answered, with records or without.</summary>
    internal void Fetched(ClientName client, RaftGroupId group, long offset, bool hasRecords)
    {
        foreach (var tap in _open) tap.Fetched(client, group, offset, hasRecords);
    }
}
