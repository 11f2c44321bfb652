using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>The condition of a replica's log, as known to the replica at startup.</summary>
internal enum DiskState
{
    /// <summary>The log ends with the last entry that it acknowledged.</summary>
    Clean,

    /// <summary>It may have acknowledged more: it was restored from a copy, or lost unsynced entries.</summary>
    Suspect,

    /// <summary>It lost its log, or was reassigned away and came back, and has been refilled this far.</summary>
    Refilling,
}

/// <summary>
/// One state of one replica's disk, from which the real core starts as <c>ReplicaRecovery</c> would start it.
/// </summary>
internal sealed class StoredReplica
{
    private readonly ScopeLog _log = new();
    private readonly RaftOptions _options;
    private readonly RestoredState _restored;
    private readonly Dictionary<StoredReplica, RaftMessage> _votes = [];
    private RaftMessage[]? _requests;

    /// <param name="history">The group's log.</param>
    /// <param name="member">The replica.</param>
    /// <param name="state">The condition of its log.</param>
    /// <param name="held">The number of history entries in its log.</param>
    /// <param name="hasStaleTail">
    /// True for the deposed leader of term 1, whose uncommitted entries go beyond the end of the history.
    /// </param>
    /// <param name="reported">
    /// The commit index at the last report to the controller; null for the metadata group, which has no reports.
    /// </param>
    internal StoredReplica(
        GroupHistory history,
        Member member,
        DiskState state,
        int held,
        bool hasStaleTail,
        int? reported
    )
    {
        (Member, State, Held, HasStaleTail) = (member, state, held, hasStaleTail);
        for (var index = 1; index <= (hasStaleTail ? history.LastIndex + 1 : held); index++)
        {
            _log.Append(
                new LogEntry
                {
                    Kind = EntryKind.NoOp,
                    Index = new LogIndex(index),
                    Term = history.TermAt(Math.Min(index, held)),
                    BaseOffset = Offset.Zero,
                    AppendTimeMs = 0,
                }
            );
        }

        // A witness keeps no configurations, and is opened without a report.
        var known = member.IsWitness ? 0 : held;
        Configuration = history.ConfigurationAt(known);
        _options = new RaftOptions
        {
            SelfId = member.Node,
            PreVote = false,
            CheckQuorum = false,
            LeaseReads = false,
            MaxInflightMessages = 1,
        };
        _restored = new RestoredState
        {
            HardState = new HardState(GroupHistory.LastTerm, NodeId.None, member.ReplicaUuid),
            Configuration = history.ConfigurationAt(0),
            LaterConfigurations =
            [
                .. Enumerable
                    .Range(1, known)
                    .Where(index => history.ConfigurationIndexAt(index) == index)
                    .Select(index => (new LogIndex(index), history.ConfigurationAt(index))),
            ],
            AckableIndex = _log.LastIndex,
            CommitIndex = LogIndex.Zero,
            IsSuspect = state != DiskState.Clean,
            IsRefilling = state == DiskState.Refilling,
        };
        if (member.IsWitness || reported is not { } commit)
            return;
        var reportedIndex = new LogIndex(history.ConfigurationIndexAt(commit));
        var hasMissed =
            state != DiskState.Clean
            && held < reportedIndex.Value
            && !history.ConfigurationAt(commit).AllMembers().All(Configuration.IsVoter);
        _restored = _restored with
        {
            ElectionFloor = new LogPosition(history.TermAt(commit), reportedIndex),
            MissedConfiguration = hasMissed ? reportedIndex : null,
        };
    }

    internal Member Member { get; }

    internal DiskState State { get; }

    internal int Held { get; }

    internal bool HasStaleTail { get; }

    internal RaftConfiguration Configuration { get; }

    /// <summary>
    /// Starts this replica, lets it campaign among <paramref name="running"/>, and returns it if it leads.
    /// </summary>
    internal RaftNode? Campaign(StoredReplica[] running)
    {
        if (_requests is [])
            return null;
        var node = Start();
        node.Campaign();
        _requests = Pump(node);
        foreach (var request in _requests)
        {
            if (node.Role != RaftRole.Candidate)
                break;
            foreach (var voter in running)
            {
                if (voter.Member.Node == request.To)
                    node.Step(voter.Vote(this, request), default);
            }
        }

        if (!node.IsLeader)
            return null;
        if (_requests is [])
            _requests = null; // the only voter
        return node;
    }

    public override string ToString() =>
        $"{(Member.IsWitness ? "witness" : $"replica {Member.Node}")} {State.ToString().ToLowerInvariant()} at {Held}{(HasStaleTail ? " with a stale tail" : "")}";

    /// <summary>Caches the response to each candidate, because the Raft core is deterministic.</summary>
    private RaftMessage Vote(StoredReplica candidate, in RaftMessage request)
    {
        if (_votes.TryGetValue(candidate, out var known))
            return known;
        var node = Start();
        node.Step(request, default);
        return _votes[candidate] = Pump(node).Single();
    }

    private RaftNode Start() => new(_options, _restored, _log, ConstantRandom.Instance);

    private static RaftMessage[] Pump(RaftNode node)
    {
        if (!node.TryTakeReady(out var ready))
            return [];
        var (messages, hardState) = (ready.Messages.ToArray(), ready.HardState);
        node.Advance();
        if (hardState is { } durable)
            node.HardStatePersisted(durable);
        return messages;
    }
}
