using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The leader's progress records for all members, including itself, grouped by voter set. Rebuilt when the
/// configuration changes; remaining members keep their records.
/// </summary>
internal sealed class PeerSet(ReplicaState state)
{
    private Progress[] _all = [];
    private Progress[] _incoming = [];
    private Progress[] _outgoing = [];
    private long[] _scratch = [];

    public ReadOnlySpan<Progress> All => _all;

    public void Clear() => (_all, _incoming, _outgoing) = ([], [], []);

    public void Rebuild()
    {
        var configuration = state.Membership.Current;
        var members = configuration.AllMembers();
        var all = new List<Progress>(members.Count);
        foreach (var member in members)
        {
            var progress = Find(member)
                ?? new Progress(
                    member,
                    member == state.Self,
                    isVoter: false,
                    state.Log.LastIndex + 1,
                    state.Options.MaxInflightMessages
                );
            progress.IsVoter = configuration.IsVoter(member);
            all.Add(progress);
        }

        _all = [.. all];
        _incoming = Select(configuration.Voters);
        _outgoing = Select(configuration.OutgoingVoters);
        _scratch = new long[Math.Max(_incoming.Length, _outgoing.Length)];
    }

    /// <summary>
    /// Returns the member's progress record. Returns null for a non-member, including an earlier replica on the same
    /// broker with a different UUID.
    /// </summary>
    public Progress? Find(Member member)
    {
        foreach (var progress in _all)
        {
            if (progress.Member == member)
                return progress;
        }

        return null;
    }

    public Progress? Find(NodeId node)
    {
        foreach (var progress in _all)
        {
            if (progress.Member.Node == node)
                return progress;
        }

        return null;
    }

    /// <summary>Returns the highest index that is durable on a majority (of both sets in a joint phase).</summary>
    public LogIndex AckableByQuorum() => AckableByQuorum(fromWitnesses: null);

    /// <summary>
    /// Returns the highest index that a majority has acknowledged, assuming that witnesses have acknowledged nothing.
    /// </summary>
    public LogIndex AckableByCopies() => AckableByQuorum(fromWitnesses: 0);

    /// <summary>
    /// Returns the highest index that a majority has acknowledged, assuming that witnesses have acknowledged
    /// everything.
    /// </summary>
    public LogIndex AckableWithWitnesses() => AckableByQuorum(fromWitnesses: long.MaxValue);

    /// <summary>
    /// Like <see cref="AckableWithWitnesses"/>, but assumes that unreachable voters have acknowledged nothing.
    /// </summary>
    public LogIndex AckableByReachableQuorum() => AckableByQuorum(fromWitnesses: long.MaxValue, skipsLost: true);

    /// <summary>True if the voters that match form a majority (of both sets in a joint phase).</summary>
    public bool IsMajority(Func<Progress, bool> matches) =>
        IsMajority(_incoming, matches) && (_outgoing.Length == 0 || IsMajority(_outgoing, matches));

    /// <summary>True if the reachable non-witness voters form a majority (of both sets in a joint phase).</summary>
    public bool HasEnoughCopies() => IsMajority(static voter => !voter.IsWitness && !voter.IsLost);

    /// <summary>
    /// Returns the highest sequence number that a majority (of both sets) has responded to. That majority still
    /// recognized this leader after the message was sent.
    /// </summary>
    public long SequenceAckedByQuorum()
    {
        var sequence = SequenceAckedBy(_incoming);
        return _outgoing.Length == 0 ? sequence : Math.Min(sequence, SequenceAckedBy(_outgoing));
    }

    private static bool IsMajority(Progress[] voters, Func<Progress, bool> matches)
    {
        var count = 0;
        foreach (var voter in voters)
        {
            if (matches(voter))
                count++;
        }

        return count >= Quorum.MajorityOf(voters.Length);
    }

    /// <param name="fromWitnesses">
    /// The index to assume for every witness, or null to use the acknowledged index.
    /// </param>
    /// <param name="skipsLost">True to assume index 0 for every unreachable voter.</param>
    private LogIndex AckableByQuorum(long? fromWitnesses, bool skipsLost = false)
    {
        var index = AckableBy(_incoming, fromWitnesses, skipsLost);
        return new LogIndex(
            _outgoing.Length == 0 ? index : Math.Min(index, AckableBy(_outgoing, fromWitnesses, skipsLost))
        );
    }

    private long AckableBy(Progress[] voters, long? fromWitnesses, bool skipsLost)
    {
        var values = _scratch.AsSpan(0, voters.Length);
        for (var i = 0; i < voters.Length; i++)
        {
            // Trap 4: like any voter, the leader counts only the entries that are durable on its disk.
            values[i] = (voters[i].IsSelf ? state.Log.AckableIndex : voters[i].Ackable).Value;
            if (fromWitnesses is { } word && voters[i].IsWitness)
                values[i] = word;
            if (skipsLost && voters[i].IsLost)
                values[i] = 0;
        }

        return Quorum.ReachedByMajority(values);
    }

    private long SequenceAckedBy(Progress[] voters)
    {
        var values = _scratch.AsSpan(0, voters.Length);
        for (var i = 0; i < voters.Length; i++)
            values[i] = voters[i].IsSelf ? long.MaxValue : voters[i].AckedSequence;
        return Quorum.ReachedByMajority(values);
    }

    private Progress[] Select(IReadOnlyList<Member> members)
    {
        var selected = new Progress[members.Count];
        for (var i = 0; i < selected.Length; i++)
            selected[i] = Find(members[i])!;
        return selected;
    }
}
