using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Shares;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>This broker's share sessions (KIP-932). Thread-safe.</summary>
/// <param name="partitionsMax">The maximum number of partitions in all sessions together.</param>
internal sealed class ShareSessionCache(int partitionsMax)
{
    internal const int OpenEpoch = 0;
    internal const int CloseEpoch = -1;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Member), ShareSession> _sessions = [];
    private readonly HashSet<ClientIdentity> _connections = [];
    private int _partitions;

    /// <summary>Opens or continues the request's session. A failure changes nothing.</summary>
    internal ShareResult Begin(
        ShareRequest request,
        ClientIdentity connection,
        int sessionsMax,
        IPendingWork work,
        out ShareSession session
    )
    {
        lock (_gate)
        {
            var key = (request.GroupId, request.MemberId);
            var known = _sessions.GetValueOrDefault(key);
            var isOpening = request.Epoch == OpenEpoch;

            // A member keeps its locks when it replaces its session.
            session =
                known is null || isOpening
                    ? new ShareSession(key.GroupId, key.MemberId, connection) { Locking = known?.Locking ?? [] }
                    : known;
            if (known is null && !isOpening)
                return new(ErrorCode.ShareSessionNotFound);
            if (!isOpening && request.Epoch != CloseEpoch && request.Epoch != session.NextEpoch)
                return new(
                    ErrorCode.InvalidShareSessionEpoch,
                    $"The share session epoch is {request.Epoch}, but must be {session.NextEpoch}."
                );
            if (known is null && _sessions.Count >= sessionsMax)
                return new(
                    ErrorCode.ShareSessionLimitReached,
                    $"The broker has reached its limit of {sessionsMax} share sessions (group.share.max.share.sessions)."
                );

            var partitions = request.Fetch is null
                ? session.Partitions
                : session.Partitions.Union(PartitionSet.Of(request.Partitions.Keys)).Except(request.Forgotten);
            var total = _partitions + partitions.Count - (known?.Partitions.Count ?? 0);
            if (total > partitionsMax)
                return new(
                    ErrorCode.ShareSessionLimitReached,
                    $"The broker's share sessions have reached their limit of {partitionsMax} partitions."
                );

            known?.Request?.CompleteEarly();
            (_sessions[key], _partitions, session.Partitions, session.Request) = (session, total, partitions, work);
            session.NextEpoch = request.Epoch == int.MaxValue ? 1 : request.Epoch + 1;
            session.Fetches += request.Fetch is null ? 0 : 1;
            if (_connections.Add(connection))
                connection.Disconnected += () => Disconnected(connection);
            return default;
        }
    }

    /// <summary>
    /// Records where the member has acquired locks. Returns false if the session has ended meanwhile.
    /// </summary>
    internal bool TryTrack(ShareSession session, IEnumerable<Partition> partitions)
    {
        lock (_gate)
        {
            if (!IsCurrent(session))
                return false;
            var count = session.Locking.Count;
            session.Locking.UnionWith(partitions);
            if (session.Locking.Count > count)
                session.Locking.RemoveWhere(static partition => !partition.Status.IsLeader);
            return true;
        }
    }

    /// <summary>Ends a session and releases its member's locks.</summary>
    internal void Close(ShareSession session, SessionEnd end)
    {
        lock (_gate)
        {
            if (!IsCurrent(session))
                return;
            _sessions.Remove((session.GroupId, session.MemberId));
            _partitions -= session.Partitions.Count;
        }

        foreach (var partition in session.Locking)
            partition.Shares.ReleaseAll(session.GroupId, session.MemberId, end);
    }

    private bool IsCurrent(ShareSession session) =>
        _sessions.GetValueOrDefault((session.GroupId, session.MemberId)) == session;

    private void Disconnected(ClientIdentity connection)
    {
        List<ShareSession> ended;
        lock (_gate)
        {
            _connections.Remove(connection);
            ended = [.. _sessions.Values.Where(session => session.Connection == connection)];
        }

        var end = connection.IsClosedByBroker ? SessionEnd.Interrupted : SessionEnd.Disconnected;
        ended.ForEach(session => Close(session, end));
    }
}
