namespace RaftLog.Simulator.Scope;

/// <summary>The result of an exhaustive search.</summary>
/// <param name="States">Distinct states of the whole cluster.</param>
/// <param name="Depth">The depth up to which every state was visited.</param>
/// <param name="IsComplete">True if all reachable states were visited.</param>
/// <param name="LocalStates">Distinct states of single replicas.</param>
/// <param name="Steps">Distinct steps of single replicas, each made once by the real core.</param>
/// <param name="Messages">Distinct messages.</param>
/// <param name="Commits">States in which something is committed.</param>
/// <param name="TwoLeaders">States in which both terms have had a leader.</param>
/// <param name="Violation">The violated invariant, or null.</param>
public sealed record ScopeOutcome(
    long States,
    int Depth,
    bool IsComplete,
    int LocalStates,
    int Steps,
    int Messages,
    long Commits,
    long TwoLeaders,
    string? Violation
);

/// <summary>
/// Searches breadth-first through all behaviors of three replicas, bounded by two terms, three entries and two crashes
/// that lose unflushed entries. The actions are campaign, propose, flush, crash, and deliver (in any order, or never).
/// Every state is checked against figure 3 of the Raft paper, using ghost state that records votes, leaders and
/// committed entries.
/// </summary>
public sealed class SmallScope
{
    private const int Replicas = 3;
    private const int TermsMax = 2;
    private const int EntriesMax = 3;
    private const int CrashesMax = 2;
    private const int Header = Replicas + 3;
    private readonly LocalStates _local = new(Replicas);
    private readonly HashSet<(int, int)> _matching = [];
    private readonly SeenStates _seen;
    private readonly long _statesMax;
    private List<int> _next = [];
    private long _commits;
    private long _twoLeaders;
    private string? _violation;

    private SmallScope(long statesMax) => (_statesMax, _seen) = (statesMax, new SeenStates(statesMax));

    /// <summary>Searches until the state limit is reached, no states remain, or an invariant fails.</summary>
    public static ScopeOutcome Search(long statesMax) => new SmallScope(statesMax).Run();

    private ScopeOutcome Run()
    {
        // State layout: a state id per replica, the crash count, the ghost state (two words), the in-flight message
        // count, and the message ids in ascending order.
        var level = new List<int>();
        Span<int> first = [0, 1, 2, 0, 0, 0];
        Add(level, first, []);
        var depth = 0;
        while (level.Count > 0 && _violation is null)
        {
            _next = [];
            var isCut = false;
            for (var at = 0; at < level.Count && _violation is null; at += Header + 1 + level[at + Header])
            {
                if (_seen.Count >= _statesMax)
                {
                    isCut = true;
                    break;
                }

                Expand(level, at);
            }

            if (isCut || _violation is not null)
                break;
            depth++;
            level = _next;
        }

        return new ScopeOutcome(
            _seen.Count,
            depth,
            level.Count == 0,
            _local.Count,
            _local.StepCount,
            _local.MessageCount,
            _commits,
            _twoLeaders,
            _violation
        );
    }

    private void Expand(List<int> level, int at)
    {
        Span<int> state = stackalloc int[Header];
        for (var i = 0; i < Header; i++)
            state[i] = level[at + i];
        Span<int> messages = stackalloc int[level[at + Header]];
        for (var i = 0; i < messages.Length; i++)
            messages[i] = level[at + Header + 1 + i];
        for (var i = 0; i < Replicas && _violation is null; i++)
        {
            var view = _local[state[i]];

            // Symmetry reduction: all replicas start out identical, so only replica 0 needs to campaign first.
            var isFirst = i == 0 || _local[state[0]].Term > 0 || messages.Length > 0;
            if (!view.IsLeader && view.Term < TermsMax && isFirst)
                Go(state, messages, i, ScopeAction.Campaign, -1);
            if (view.IsLeader && view.LogTerms.Length < EntriesMax)
                Go(state, messages, i, ScopeAction.Propose, -1);
            if (view.MayFlush)
                Go(state, messages, i, ScopeAction.Flush, -1);
            if (state[Replicas] < CrashesMax && view.Term > 0)
                Go(state, messages, i, ScopeAction.Crash, -1);
        }

        for (var i = 0; i < messages.Length && _violation is null; i++)
        {
            if (i == 0 || messages[i] != messages[i - 1])
                Go(state, messages, _local.ReceiverOf(messages[i]), ScopeAction.Deliver, i);
        }
    }

    private void Go(ReadOnlySpan<int> state, ReadOnlySpan<int> messages, int replica, ScopeAction action, int delivered)
    {
        (int State, int[] Sent) step;
        try
        {
            step = _local.Step(state[replica], action, delivered < 0 ? -1 : messages[delivered]);
        }
        catch (InvariantBrokenException broken)
        {
            _violation = $"{broken.Message} after {_local.Describe(state[replica])}, {action}";
            return;
        }

        Span<int> reached = stackalloc int[Header];
        state.CopyTo(reached);
        reached[replica] = step.State;
        if (action == ScopeAction.Crash)
            reached[Replicas]++;
        Span<int> underWay = stackalloc int[messages.Length + step.Sent.Length];
        var count = 0;
        for (var i = 0; i < messages.Length; i++)
        {
            if (i != delivered)
                underWay[count++] = messages[i];
        }

        foreach (var sent in step.Sent)
            underWay[count++] = sent;
        for (var i = count - 1; i >= 0; i--)
        {
            if (_local.IsSpent(underWay[i], reached[_local.ReceiverOf(underWay[i])]))
                underWay[i] = underWay[--count];
        }

        underWay = underWay[..count];
        underWay.Sort();
        Haunt(reached, replica);
        if (_violation is null)
            Add(_next, reached, underWay);
    }

    /// <summary>Checks a replica against the ghost state, and updates the ghost state.</summary>
    private void Haunt(Span<int> state, int replica)
    {
        var view = _local[state[replica]];
        ref var ghost = ref state[Replicas + 1];
        ref var committed = ref state[Replicas + 2];
        if (view.Vote > 0 && view.VoteTerm is > 0 and <= TermsMax)
            Remember(
                ref ghost,
                ((replica * TermsMax) + view.VoteTerm - 1) * 2,
                view.Vote,
                "two votes in a term",
                view,
                replica
            );
        if (
            view.IsLeader
            && Remember(
                ref ghost,
                (Replicas * TermsMax * 2) + ((view.Term - 1) * 2),
                replica + 1,
                "two leaders in a term",
                view,
                replica
            )
        )
        {
            for (var index = 1; index <= 4; index++)
            {
                var term = (committed >> ((index - 1) * 2)) & 3;
                if (term > 0 && term < view.Term && (view.LogTerms.Length < index || view.LogTerms[index - 1] != term))
                    Break("a leader lacks what is committed", view, replica);
            }
        }

        for (var index = 1; index <= Math.Min(view.Commit, 15); index++)
            Remember(
                ref committed,
                (index - 1) * 2,
                view.LogTerms[index - 1],
                "two entries committed at one index",
                view,
                replica
            );
        for (var other = 0; other < Replicas; other++)
        {
            if (other != replica)
                MatchLogs(state[Math.Min(replica, other)], state[Math.Max(replica, other)]);
        }
    }

    /// <summary>Records a value in the ghost state. Returns true if none was recorded before.</summary>
    private bool Remember(ref int ghost, int shift, int value, string claim, LocalView view, int replica)
    {
        var known = (ghost >> shift) & 3;
        if (known != 0 && known != value)
            Break(claim, view, replica);
        ghost |= value << shift;
        return known == 0;
    }

    /// <summary>Log matching: an equal term at an index means equal entries up to it.</summary>
    private void MatchLogs(int left, int right)
    {
        if (!_matching.Add((left, right)))
            return;
        var (a, b) = (_local[left].LogTerms, _local[right].LogTerms);
        var isEqual = true;
        for (var i = 0; i < Math.Min(a.Length, b.Length); i++)
        {
            if (a[i] == b[i] && !isEqual)
                Break("two logs agree behind a difference", _local[left], right);
            isEqual &= a[i] == b[i];
        }
    }

    private void Break(string claim, LocalView view, int replica) =>
        _violation ??= $"{claim}: replica {replica + 1}, {view}";

    private void Add(List<int> level, ReadOnlySpan<int> state, ReadOnlySpan<int> messages)
    {
        if (!_seen.Add(state, messages))
            return;
        if (state[Replicas + 2] != 0)
            _commits++;
        if (
            (state[Replicas + 1] >> (Replicas * TermsMax * 2) & 3) != 0
            && (state[Replicas + 1] >> ((Replicas * TermsMax * 2) + 2) & 3) != 0
        )
            _twoLeaders++;
        level.AddRange(state);
        level.Add(messages.Length);
        level.AddRange(messages);
    }
}
