using RaftLog.Primitives;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// The share groups that a round of the pump visits, so that its cost does not grow with unused groups. An
/// idle group returns when it is advanced, when the log start moves, or when it gets its first unfinished record.
/// </summary>
internal sealed class ActiveGroups
{
    private readonly HashSet<GroupDelivery> _finished = [];
    private (Offset Start, Offset End) _log;

    internal HashSet<GroupDelivery> Groups { get; } = [];

    internal void Remove(GroupDelivery group)
    {
        Groups.Remove(group);
        _finished.Remove(group);
    }

    /// <summary>Adds the idle groups that a change of the log affects.</summary>
    internal void Follow(Offset logStart, Offset highWatermark, IEnumerable<GroupDelivery> all)
    {
        if (_log == (logStart, highWatermark))
            return;
        Groups.UnionWith(logStart == _log.Start ? _finished : all);
        _finished.Clear();
        _log = (logStart, highWatermark);
    }

    /// <summary>Call at the end of a round. May be called while <see cref="Groups"/> is enumerated.</summary>
    internal void RemoveIfIdle(GroupDelivery group)
    {
        if (!group.IsIdle)
            return;
        Groups.Remove(group);
        if (group.Progress.StartOffset >= _log.End)
            _finished.Add(group);
    }
}
