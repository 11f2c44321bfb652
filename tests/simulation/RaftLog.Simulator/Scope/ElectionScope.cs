using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>The result of the exhaustive election search.</summary>
/// <param name="States">States of a whole group that were checked.</param>
/// <param name="Histories">Membership histories whose states were all checked.</param>
/// <param name="IsComplete">True if all histories were checked.</param>
/// <param name="MustElect">States in which a leader must be elected.</param>
/// <param name="BestRemaining">States in which a leader reports that entries may be missing.</param>
/// <param name="Violation">The first violated invariant, or null.</param>
public sealed record ElectionScopeOutcome(
    long States,
    int Histories,
    bool IsComplete,
    long MustElect,
    long BestRemaining,
    string? Violation
);

/// <summary>
/// Checks the elections of small groups (ADR 0028): every membership history, every commit index in it, and every
/// combination of replica states and log lengths that could have committed that much. In each state every replica
/// campaigns once with the real core. The claims use only the history.
/// </summary>
/// <remarks>
/// All replicas run. A missing voter counts as one that rejects, so fewer running replicas elect no other leader.
/// </remarks>
public sealed class ElectionScope
{
    private GroupHistory _history = null!; // set before each history is searched
    private StoredReplica[] _group = [];
    private int _commit;
    private bool _isMetadata;
    private long _states;
    private long _mustElect;
    private long _bestRemaining;
    private string? _violation;

    private ElectionScope() { }

    /// <summary>
    /// Searches whole histories until the state limit is reached, none remain, or an invariant fails.
    /// </summary>
    public static ElectionScopeOutcome Search(long statesMax)
    {
        var (scope, all, searched) = (new ElectionScope(), GroupHistory.All().ToList(), 0);
        while (searched < all.Count && scope._states < statesMax && scope._violation is null)
            scope.Search(all[searched++]);
        return new ElectionScopeOutcome(
            scope._states,
            searched,
            searched == all.Count,
            scope._mustElect,
            scope._bestRemaining,
            scope._violation
        );
    }

    private void Search(GroupHistory history)
    {
        (_history, _group) = (history, new StoredReplica[history.Members.Length]);
        foreach (var isMetadata in (ReadOnlySpan<bool>)[false, true])
        {
            if (isMetadata && history.Members[^1].IsWitness)
                continue;
            _isMetadata = isMetadata;
            for (_commit = 1; _commit <= history.LastIndex; _commit++)
                Combine(Array.ConvertAll(history.Members, StatesOf), 0, hasStaleTail: false);
        }
    }

    private List<StoredReplica> StatesOf(Member member)
    {
        // A witness gets only entries that its acknowledgement commits. Term 2 can begin without the leader of term 1
        // only among three voters.
        var end = member.IsWitness ? _commit : Math.Min(_commit + 1, _history.LastIndex);
        var mayBeDeposed =
            !member.IsWitness && _history.ConfigurationAt(0) is { Voters.Count: 3 } first && first.IsVoter(member);
        var reported = _isMetadata ? (int?)null : _commit;
        var states = new List<StoredReplica>();
        foreach (var state in Enum.GetValues<DiskState>())
        {
            for (var held = 0; held <= end; held++)
                states.Add(new StoredReplica(_history, member, state, held, hasStaleTail: false, reported));
            if (mayBeDeposed)
                states.Add(new StoredReplica(_history, member, state, held: 1, hasStaleTail: true, reported));
        }

        return states;
    }

    private void Combine(List<StoredReplica>[] states, int at, bool hasStaleTail)
    {
        if (at == states.Length)
        {
            if (CouldHaveCommitted())
                Check();
            return;
        }

        foreach (var replica in states[at])
        {
            if (_violation is not null || (hasStaleTail && replica.HasStaleTail))
                continue;
            _group[at] = replica;
            Combine(states, at + 1, hasStaleTail || replica.HasStaleTail);
        }
    }

    /// <summary>A replica that is not clean may have acknowledged anything.</summary>
    private bool CouldHaveCommitted()
    {
        for (var index = 1; index <= _commit; index++)
        {
            var configuration = _history.ConfigurationAt(index);
            if (
                !IsMajority(configuration.Voters, index)
                || (configuration.IsJoint && !IsMajority(configuration.OutgoingVoters, index))
            )
                return false;
        }

        return true;

        bool IsMajority(IReadOnlyList<Member> voters, int index)
        {
            var acknowledged = 0;
            foreach (var replica in _group)
            {
                if ((replica.State != DiskState.Clean || replica.Held >= index) && voters.Contains(replica.Member))
                    acknowledged++;
            }

            return 2 * acknowledged > voters.Count;
        }
    }

    private void Check()
    {
        _states++;
        var (current, next) = (
            _history.ConfigurationAt(_commit),
            _history.ConfigurationAt(Math.Min(_commit + 1, _history.LastIndex))
        );
        var best = 0;
        foreach (var replica in _group)
        {
            if (!replica.Member.IsWitness && current.IsVoter(replica.Member))
                best = Math.Max(best, Math.Min(replica.Held, _commit));
        }

        var (isElected, isLossReported) = (false, false);
        foreach (var candidate in _group)
        {
            if (candidate.Campaign(_group) is not { } leader)
                continue;

            // A replica that has been removed may be deleted by now, so the group must not depend on it.
            isElected |= current.IsVoter(candidate.Member) || next.IsVoter(candidate.Member);
            isLossReported |= leader.ElectedBySuspects;
            if (BrokenClaim(candidate, leader.ElectedBySuspects, best) is { } claim)
                Fail($"{claim}: replica {candidate.Member.Node} is elected");
        }

        if (isLossReported)
            _bestRemaining++;
        if (best < _commit || (_isMetadata && (IsMostlyRefilling(current) || IsMostlyRefilling(next))))
            return;
        _mustElect++;
        if (!isElected)
            Fail("GroupsWithTheirDataElect: no replica is elected");
    }

    /// <param name="leader">The elected replica.</param>
    /// <param name="reportsLoss">Whether it reports that entries may be missing.</param>
    /// <param name="best">The most committed entries that a voter holds.</param>
    private string? BrokenClaim(StoredReplica leader, bool reportsLoss, int best)
    {
        if (leader.Held >= _commit)
            return null;
        if (!reportsLoss)
            return "LeaderHasAllCommitted";

        // The metadata group has no record of its voters but its own log, which a restored copy predates (ADR 0028).
        var bypassesVoter = _history
            .ConfigurationAt(_commit)
            .AllMembers()
            .Any(voter => !leader.Configuration.IsVoter(voter));
        if (bypassesVoter)
            return _isMetadata && Array.Exists(_group, static replica => replica.State == DiskState.Suspect)
                ? null
                : "OldConfigurationsStayReplaced";
        if (leader.Held < best)
            return "BestRemainingLogLeads";
        var isLossKnown = Array.Exists(_group, replica =>
            replica is { Member.IsWitness: true, State: DiskState.Clean }
            && replica.Held > leader.Held
            && Votes(replica)
        );
        return isLossKnown && Array.Exists(_group, replica => replica.State == DiskState.Refilling && Votes(replica))
            ? "KnownLossWaitsForOperator"
            : null;

        bool Votes(StoredReplica replica) => leader.Configuration.IsVoter(replica.Member);
    }

    /// <summary>
    /// The metadata group cannot tell this state from one in which the refilling voters forgot a membership change (ADR
    /// 0028).
    /// </summary>
    private bool IsMostlyRefilling(RaftConfiguration configuration)
    {
        return IsMajority(configuration.Voters) || IsMajority(configuration.OutgoingVoters);

        bool IsMajority(IReadOnlyList<Member> voters) =>
            2 * _group.Count(replica => replica.State == DiskState.Refilling && voters.Contains(replica.Member))
            > voters.Count;
    }

    private void Fail(string claim) =>
        _violation ??=
            $"{claim} in {(_isMetadata ? "the metadata group" : "a partition")} with voters {_history.Name}, committed up to {_commit}: {string.Join<StoredReplica>(", ", _group)}";
}
