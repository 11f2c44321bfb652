using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Hosting.Control;

/// <summary>
/// When the controller last heard of each broker. Soft state: it begins anew, with grace for everybody, whenever a broker becomes the
/// controller. Any thread.
/// </summary>
/// <param name="time">The clock; only its monotonic side is used.</param>
/// <param name="timeout">Silence after which a broker is fenced.</param>
internal sealed class BrokerSessions(TimeProvider time, TimeSpan timeout)
{
    /// <summary>A process that was heard this recently counts as alive when another one registers as the same broker.</summary>
    private static readonly TimeSpan LivesStill = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Session> _sessions = [];
    private Term _term = Term.Zero;
    private long _begun;
    private LogIndex _takenOverAt;

    /// <summary>Forgets everything when <paramref name="term"/> is another one than before.</summary>
    /// <param name="term">The term this broker leads the metadata group in.</param>
    /// <param name="committed">The last committed index; a broker has to have applied that much to be up to date.</param>
    internal void Begin(Term term, LogIndex committed)
    {
        lock (_lock)
        {
            if (_term == term) return;
            (_term, _begun, _takenOverAt) = (term, time.GetTimestamp(), committed);
            _sessions.Clear();
        }
    }

    /// <summary>False when another process of the same broker, or one with another data directory, was heard just now.</summary>
    internal bool MayRegister(NodeId node, Guid incarnation)
    {
        lock (_lock)
        {
            return !_sessions.TryGetValue(node, out var session)
                || session.Incarnation == incarnation
                || session.IsStopping
                || time.GetElapsedTime(session.LastHeard) >= LivesStill;
        }
    }

    /// <summary>A broker's registration is committed at or before <paramref name="index"/>.</summary>
    internal void Registered(NodeId node, Guid incarnation, LogIndex index)
    {
        lock (_lock) _sessions[node] = new Session(incarnation, time.GetTimestamp(), LogIndex.Zero, index, IsStopping: false);
    }

    /// <summary>A registered broker lives. False when another process has registered as that broker since.</summary>
    internal bool Heard(NodeId node, in BrokerBeat beat)
    {
        lock (_lock)
        {
            var isKnown = _sessions.TryGetValue(node, out var session);
            if (isKnown && session.Incarnation != beat.Incarnation) return false;
            var required = isKnown ? session.Required : _takenOverAt;

            // A beat that was sent again may arrive after the one that says goodbye, and no process takes that back.
            _sessions[node] = new Session(beat.Incarnation, time.GetTimestamp(), beat.Applied, required, beat.IsStopping || session.IsStopping);
            return true;
        }
    }

    /// <summary>Whether the fence of a broker has to change, and to what; null when it is as it should be.</summary>
    internal bool? DueFence(BrokerImage broker)
    {
        lock (_lock)
        {
            var isKnown = _sessions.TryGetValue(broker.Id, out var session);
            var isLive = time.GetElapsedTime(isKnown ? session.LastHeard : _begun) < timeout && !session.IsStopping;
            if (!isLive) return broker.IsFenced ? null : true;
            var isCurrent = isKnown && session.Applied >= session.Required;
            return broker.IsFenced && isCurrent ? false : null;
        }
    }

    private readonly record struct Session(Guid Incarnation, long LastHeard, LogIndex Applied, LogIndex Required, bool IsStopping);
}
