using RaftLog.Protocol.Messages;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// Keeps a <see cref="FetchSession"/> for each connection whose client sends only full fetches, as librdkafka does. The
/// client does not see it: requests and responses list all partitions, but the broker neither looks up, reads nor
/// watches the idle ones again. Thread-safe.
/// </summary>
/// <param name="partitionsMax">The limit on the partitions of all these sessions.</param>
internal sealed class ImplicitSessions(int partitionsMax)
{
    /// <summary>Implicit sessions may hold this fraction of the partitions that real sessions may hold.</summary>
    internal const int LimitDivisor = 4;

    /// <summary>
    /// With fewer partitions, a session saves less than it costs. This also excludes the admin API, which fetches one
    /// partition and has no connection whose end would remove the session.
    /// </summary>
    internal const int PartitionsMin = 4;

    private readonly Lock _lock = new();

    // Null for a connection that has had a session. Its close callback is already registered.
    private readonly Dictionary<ClientIdentity, FetchSession?> _sessions = [];
    private int _partitions;

    /// <summary>Returns null if the request must be served without a session. Call during its dispatch.</summary>
    internal FetchPlan? TryPlan(FetchRequest request, bool usesTopicIds, ClientIdentity client)
    {
        var count = 0;
        foreach (var topic in request.Topics)
            count += topic.Partitions.Count;
        if (count < PartitionsMin)
            return null;
        FetchSession? session;
        lock (_lock)
        {
            if (!_sessions.TryGetValue(client, out session))
                Register(client);

            // A pipelined fetch cannot share the targets of the fetch before it.
            if (session is { IsInUse: true })
                return null;
            var total = _partitions + count - (session?.Count ?? 0);
            if (total > partitionsMax)
                return null;
            _partitions = total;
            _sessions[client] = session ??= new FetchSession(id: 0, usesTopicIds);
        }

        if (session.ReplaceAll(request, count) is { } requested)
        {
            session.IsInUse = true;
            return FetchPlan.Full([.. session.Targets], session) with { Requested = requested };
        }

        session.Idle.Close();
        lock (_lock)
            (_sessions[client], _partitions) = (null, _partitions - count);
        return null;
    }

    private void Register(ClientIdentity client)
    {
        _sessions.Add(client, null);
        client.Disconnected += () => Remove(client);
    }

    private void Remove(ClientIdentity client)
    {
        lock (_lock)
        {
            if (!_sessions.Remove(client, out var session) || session is null)
                return;
            _partitions -= session.Count;
            session.Idle.Close();
        }
    }
}
