using System.Collections.Frozen;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>
/// The free disk space of this broker and of the live brokers, from their heartbeats (ADR 0042). Admission,
/// replication, retention, placement and the restart check all read it. Thread-safe.
/// </summary>
public sealed class ClusterSpace
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, SpaceReport> _reports = [];
    private volatile FrozenDictionary<NodeId, SpaceLevel> _levels = FrozenDictionary<NodeId, SpaceLevel>.Empty;
    private long _inFlightBytesMax = long.MaxValue;

    /// <summary>Raised when a broker's disk has become full, or is no longer full. Handlers must not block.</summary>
    internal event Action? FullChanged;

    /// <summary>The brokers whose level is not <see cref="SpaceLevel.Sufficient"/>.</summary>
    public IReadOnlyDictionary<NodeId, SpaceLevel> Levels => _levels;

    /// <summary>The brokers whose disks are full, sorted by id.</summary>
    public IEnumerable<NodeId> FullBrokers => _levels.Keys.Where(IsFull).OrderBy(static broker => broker.Value);

    /// <summary>The lowest <see cref="SpaceReport.InFlightBytesMax"/>.</summary>
    internal long InFlightBytesMax => Volatile.Read(ref _inFlightBytesMax);

    /// <summary>True if the broker is alive, and has reported a full disk.</summary>
    public bool IsFull(NodeId broker) => _levels.GetValueOrDefault(broker) == SpaceLevel.Full;

    /// <summary>
    /// Forgets the level of a broker that is down. Its limit on bytes in flight stays, because it must store them when
    /// it returns.
    /// </summary>
    internal void Lost(NodeId broker)
    {
        SpaceReport last;
        lock (_gate)
        {
            if (!_reports.TryGetValue(broker, out last))
                return;
        }

        Record(broker, last with { Level = SpaceLevel.Sufficient });
    }

    /// <summary>Forgets the brokers that have left the cluster.</summary>
    internal void Retain(IEnumerable<NodeId> brokers)
    {
        NodeId[] removed;
        lock (_gate)
            removed = [.. _reports.Keys.Except(brokers)];
        foreach (var broker in removed)
            Record(broker, null);
    }

    /// <summary>Stores a broker's report. Null removes it.</summary>
    internal void Record(NodeId broker, SpaceReport? report)
    {
        bool hasFullChanged;
        lock (_gate)
        {
            if (report == (_reports.TryGetValue(broker, out var known) ? known : null))
                return;
            _reports.Remove(broker);
            if (report is { } current)
                _reports[broker] = current;
            hasFullChanged = IsFull(broker) != (report?.Level == SpaceLevel.Full);
            _levels = _reports
                .Where(static each => each.Value.Level != SpaceLevel.Sufficient)
                .ToFrozenDictionary(static each => each.Key, static each => each.Value.Level);
            Volatile.Write(
                ref _inFlightBytesMax,
                _reports.Values.Min(static long? (each) => each.InFlightBytesMax) ?? long.MaxValue
            );
        }

        if (hasFullChanged)
            FullChanged?.Invoke();
    }
}
