using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Writing;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Taps;

/// <summary>
/// Lets diagnostics observe produces and fetches temporarily. Each observer opens a tap. With no open tap, the only
/// overhead per request is reading <see cref="AreOpen"/>. Thread-safe.
/// </summary>
internal sealed class TrafficTaps
{
    /// <summary>The maximum number of open taps. Each adds work to every request.</summary>
    internal const int OpenMax = 8;

    private readonly Lock _lock = new();
    private volatile TrafficTap[] _open = [];

    internal bool AreOpen => _open.Length > 0;

    /// <returns>False when too many taps are open.</returns>
    internal bool TryOpen(TrafficTap tap)
    {
        lock (_lock)
        {
            if (_open.Length == OpenMax)
                return false;
            _open = [.. _open, tap];
            return true;
        }
    }

    internal void Close(TrafficTap tap)
    {
        lock (_lock)
            _open = Array.FindAll(_open, other => other != tap);
    }

    internal void Produced(RaftGroupId group, int bytes, in ProduceTimes times)
    {
        foreach (var tap in _open)
            tap.Produced(group, bytes, times);
    }

    internal void Rejected(RaftGroupId group, ErrorCode error, string? message)
    {
        foreach (var tap in _open)
            tap.Rejected(group, error, message);
    }

    /// <summary>Records a partition's fetch response, with or without records.</summary>
    internal void Fetched(ClientName client, RaftGroupId group, in FetchOutcome outcome)
    {
        foreach (var tap in _open)
            tap.Fetched(client, group, outcome);
    }
}
