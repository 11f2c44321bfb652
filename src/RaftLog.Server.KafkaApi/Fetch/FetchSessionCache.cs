using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// A broker's fetch sessions, limited by session and partition count. When full, evicts the least recently used session
/// if it has been idle long enough. Otherwise the new client is served without a session, which clients accept.
/// Thread-safe.
/// </summary>
internal sealed class FetchSessionCache(FetchOptions options, TimeProvider time, RandomSource random)
{
    private const int FinalEpoch = -1;
    private const int InitialEpoch = 0;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, FetchSession> _sessions = [];
    private readonly ImplicitSessions _implicit = new(options.SessionPartitionsMax / ImplicitSessions.LimitDivisor);
    private int _partitions;

    internal int Count
    {
        get
        {
            lock (_lock)
                return _sessions.Count;
        }
    }

    /// <summary>Resolves a request's partitions, taking its session into account.</summary>
    /// <param name="version">The request version.</param>
    /// <param name="client">The connection, which may get an implicit session; null for none.</param>
    internal FetchPlan Plan(FetchRequest request, short version, ClientIdentity? client = null)
    {
        var usesTopicIds = version >= 13;
        lock (_lock)
        {
            if (request.SessionEpoch is not (FinalEpoch or InitialEpoch))
                return Continue(request, usesTopicIds);

            // The initial session epoch (0) and the final session epoch (-1) both close the named session, even if its
            // last fetch is still waiting.
            if (request.SessionId != 0 && _sessions.TryGetValue(request.SessionId, out var old))
                Remove(old);
            if (request.SessionEpoch == InitialEpoch && TryOpen(request, usesTopicIds) is { } session)
                return FetchPlan.Full([.. session.Targets], session);
        }

        return (client is null || HasOversizedName(request) ? null : _implicit.TryPlan(request, usesTopicIds, client))
            ?? FetchPlan.Full(TargetsOf(request), null);
    }

    /// <summary>Releases a session after its request has completed.</summary>
    internal void Return(FetchSession session)
    {
        lock (_lock)
        {
            session.Idle.SetFetch(null);
            session.Rotate();
            session.LastUsedTimestamp = time.GetTimestamp();
            session.IsInUse = false;
        }
    }

    /// <summary>Closes a session whose id the client will not receive.</summary>
    internal void Discard(FetchSession session)
    {
        lock (_lock)
        {
            if (_sessions.GetValueOrDefault(session.Id) == session)
                Remove(session);
        }
    }

    private FetchPlan Continue(FetchRequest request, bool usesTopicIds)
    {
        if (!_sessions.TryGetValue(request.SessionId, out var session))
            return FetchPlan.Failed(ErrorCode.FetchSessionIdNotFound);
        if (session.UsesTopicIds != usesTopicIds)
            return FetchPlan.Failed(ErrorCode.FetchSessionTopicIdError);
        if (session.NextEpoch != request.SessionEpoch || session.IsInUse)
            return FetchPlan.Failed(ErrorCode.InvalidFetchSessionEpoch);
        var before = session.Count;
        Forget(session, request);
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
                session.Put(FetchQuery.Of(topic, partition));
        }

        _partitions += session.Count - before;
        if (_partitions > options.SessionPartitionsMax || HasOversizedName(request))
        {
            // As after an eviction, the client continues with a full fetch.
            Remove(session);
            return FetchPlan.Failed(ErrorCode.FetchSessionIdNotFound);
        }

        session.Advance();
        Use(session);
        return FetchPlan.Incremental([.. session.Targets], session);
    }

    /// <summary>
    /// True if the request has a topic name that is too long to be valid. A session would keep such a name in memory.
    /// </summary>
    private static bool HasOversizedName(FetchRequest request) =>
        request.Topics.Exists(static topic => topic.Topic.Length > TopicNames.LengthMax);

    private static void Forget(FetchSession session, FetchRequest request)
    {
        if (request.ForgottenTopicsData.Count == 0)
            return;
        var keys = new HashSet<FetchKey>();
        foreach (var topic in request.ForgottenTopicsData)
        {
            foreach (var partition in topic.Partitions)
                keys.Add(new FetchKey(topic.Topic, topic.TopicId, partition));
        }

        session.Forget(keys);
    }

    private FetchSession? TryOpen(FetchRequest request, bool usesTopicIds)
    {
        var partitions = request.Topics.Sum(static topic => topic.Partitions.Count);
        if (partitions == 0 || HasOversizedName(request) || !TryMakeRoom(partitions))
            return null;
        int id;
        do id = (int)(random.NextInt64() & int.MaxValue);
        while (id == 0 || _sessions.ContainsKey(id));
        var session = new FetchSession(id, usesTopicIds);
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
                session.Put(FetchQuery.Of(topic, partition));
        }

        _sessions.Add(id, session);
        _partitions += session.Count;
        Use(session);
        return session;
    }

    private bool TryMakeRoom(int partitions)
    {
        if (partitions > options.SessionPartitionsMax)
            return false;
        while (_sessions.Count >= options.SessionsMax || _partitions + partitions > options.SessionPartitionsMax)
        {
            var oldest = _sessions
                .Values.Where(static session => !session.IsInUse)
                .MinBy(static session => session.LastUsedTimestamp);
            if (oldest is null || time.GetElapsedTime(oldest.LastUsedTimestamp) < options.SessionEvictionAge)
                return false;
            Remove(oldest);
        }

        return true;
    }

    private void Use(FetchSession session)
    {
        session.IsInUse = true;
        session.LastUsedTimestamp = time.GetTimestamp();
    }

    private void Remove(FetchSession session)
    {
        _sessions.Remove(session.Id);
        session.Idle.Close();
        _partitions -= session.Count;
    }

    private static List<FetchTarget> TargetsOf(FetchRequest request)
    {
        List<FetchTarget> targets = [];
        foreach (var topic in request.Topics)
        {
            targets.EnsureCapacity(targets.Count + topic.Partitions.Count);
            foreach (var partition in topic.Partitions)
                targets.Add(new FetchTarget(FetchQuery.Of(topic, partition)));
        }

        return targets;
    }
}
