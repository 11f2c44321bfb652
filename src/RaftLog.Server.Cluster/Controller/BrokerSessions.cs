using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// Tracks each broker's last heartbeat on the controller. This is soft state: a new controller starts empty and gives
/// every broker a full grace period. Thread-safe.
/// </summary>
/// <param name="time">The clock; only monotonic timestamps are used.</param>
/// <param name="timeout">The time without heartbeats after which a broker is fenced.</param>
internal sealed class BrokerSessions(TimeProvider time, TimeSpan timeout)
{
    /// <summary>A process with a heartbeat this recent blocks other registrations of the same broker id.</summary>
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Session> _sessions = [];
    private Term _term = Term.Zero;
    private long _termStartedAt;
    private LogIndex _takenOverAt;

    /// <summary>Resets all sessions if <paramref name="term"/> has changed.</summary>
    /// <param name="term">The term this broker leads the metadata group in.</param>
    /// <param name="committed">The commit index that a broker must apply to count as caught up.</param>
    internal void BeginTerm(Term term, LogIndex committed)
    {
        lock (_lock)
        {
            if (_term == term)
                return;
            (_term, _termStartedAt, _takenOverAt) = (term, time.GetTimestamp(), committed);
            _sessions.Clear();
        }
    }

    /// <summary>
    /// False if a different process recently sent a heartbeat for this broker id and is not stopping.
    /// </summary>
    internal bool MayRegister(NodeId node, Guid incarnation)
    {
        lock (_lock)
        {
            return !_sessions.TryGetValue(node, out var session)
                || session.Incarnation == incarnation
                || session.IsStopping
                || time.GetElapsedTime(session.LastHeartbeat) >= DuplicateWindow;
        }
    }

    /// <summary>True if a process has registered as the broker, or sent its heartbeat, in this term.</summary>
    internal bool HasSession(NodeId node)
    {
        lock (_lock)
            return _sessions.ContainsKey(node);
    }

    /// <summary>
    /// Forgets the previous process's consent to a new format level, before a registration takes effect.
    /// </summary>
    internal void Registering(NodeId node)
    {
        lock (_lock)
        {
            if (_sessions.TryGetValue(node, out var session))
                _sessions[node] = session with { AcceptsNewFormatLevel = false };
        }
    }

    /// <summary>
    /// Starts the session of a broker whose registration committed at or before <paramref name="index"/>.
    /// </summary>
    internal void Registered(NodeId node, Guid incarnation, LogIndex index)
    {
        lock (_lock)
            _sessions[node] = new Session(incarnation, time.GetTimestamp(), LogIndex.Zero, index, IsStopping: false);
    }

    /// <summary>Records a heartbeat. Returns false if another process has since registered as that broker.</summary>
    internal bool RecordHeartbeat(NodeId node, in BrokerHeartbeatMessage heartbeat)
    {
        lock (_lock)
        {
            var isKnown = _sessions.TryGetValue(node, out var session);
            if (isKnown && session.Incarnation != heartbeat.Incarnation)
                return false;
            var required = isKnown ? session.Required : _takenOverAt;

            // IsStopping is sticky: a retried heartbeat may arrive after the shutdown heartbeat, and a shutdown is
            // never cancelled.
            _sessions[node] = new Session(
                heartbeat.Incarnation,
                time.GetTimestamp(),
                heartbeat.Applied,
                required,
                heartbeat.IsStopping || session.IsStopping
            )
            {
                AcceptsNewFormatLevel = !heartbeat.HoldsFormatLevel,
            };
            return true;
        }
    }

    /// <summary>
    /// True if every registered broker has sent a heartbeat since it last registered, and none holds the format level.
    /// </summary>
    internal bool AcceptsNewFormatLevel(MetadataImage image)
    {
        lock (_lock)
            return image.Brokers.Values.All(broker => _sessions.GetValueOrDefault(broker.Id).AcceptsNewFormatLevel);
    }

    /// <summary>Returns true to fence the broker, false to unfence it, or null for no change.</summary>
    internal bool? PendingFenceChange(BrokerImage broker)
    {
        lock (_lock)
        {
            var isKnown = _sessions.TryGetValue(broker.Id, out var session);
            var isLive =
                time.GetElapsedTime(isKnown ? session.LastHeartbeat : _termStartedAt) < timeout && !session.IsStopping;
            if (!isLive)
                return broker.IsFenced ? null : true;
            var isCurrent = isKnown && session.Applied >= session.Required;
            return broker.IsFenced && isCurrent ? false : null;
        }
    }

    private readonly record struct Session(
        Guid Incarnation,
        long LastHeartbeat,
        LogIndex Applied,
        LogIndex Required,
        bool IsStopping,
        bool AcceptsNewFormatLevel = false
    );
}
