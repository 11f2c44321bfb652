using System.Runtime.InteropServices;
using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>The externally visible part of a replica's state.</summary>
internal sealed record LocalView(
    bool IsLeader,
    int Term,
    int Commit,
    int[] LogTerms,
    bool MayFlush,
    int VoteTerm,
    int Vote
);

/// <summary>
/// Caches the states of single replicas and their transitions. Replicas are deterministic, so the real Raft core
/// computes each transition once, after replaying the steps that lead to the state. A cluster state is then a tuple of
/// state ids.
/// </summary>
internal sealed class LocalStates
{
    private readonly RaftConfiguration _members;
    private readonly StateHash _hash = new();
    private readonly List<(int Replica, int From, ScopeAction Action, int Message)> _origins = [];
    private readonly List<LocalView> _views = [];
    private readonly Dictionary<(int Replica, ulong Hash), int> _known = [];
    private readonly Dictionary<(int State, ScopeAction Action, int Message), (int State, int[] Sent)> _steps = [];
    private readonly Dictionary<ScopeMessage, int> _messageIds = [];
    private readonly List<ScopeMessage> _messages = [];

    internal LocalStates(int replicas)
    {
        _members = RaftConfiguration.Create(
            Enumerable
                .Range(1, replicas)
                .Select(id => new Member(new NodeId(id), new Guid(id, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0])))
        );
        for (var i = 0; i < replicas; i++)
            Name(i, new ScopeReplica(i + 1, _members), -1, ScopeAction.Campaign, -1);
    }

    internal int Count => _views.Count;

    internal int StepCount => _steps.Count;

    internal int MessageCount => _messages.Count;

    /// <summary>
    /// True if a message can no longer have an effect: a response from an earlier term, which the receiver ignores.
    /// </summary>
    internal bool IsSpent(int message, int receiverState)
    {
        var content = _messages[message].Message;
        if (!content.IsResponse || content.Term.Value >= _views[receiverState].Term)
            return false;
        var (reached, sent) = Step(receiverState, ScopeAction.Deliver, message);
        return reached == receiverState && sent.Length == 0;
    }

    internal LocalView this[int state] => _views[state];

    /// <summary>Returns the zero-based index of a message's receiver.</summary>
    internal int ReceiverOf(int message) => _messages[message].Message.To.Value - 1;

    /// <summary>Returns a replica's state after an action, and the messages that it sends.</summary>
    internal (int State, int[] Sent) Step(int state, ScopeAction action, int message)
    {
        ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(
            _steps,
            (state, action, message),
            out var exists
        );
        if (exists)
            return known;
        var replica = Replay(state);
        replica.Outbox.Clear();
        replica.Take(action, message < 0 ? null : _messages[message]);
        var sent = replica.Outbox.Select(IdOf).ToArray();
        var reached = Name(_origins[state].Replica, replica, state, action, message);
        _steps[(state, action, message)] = (reached, sent);
        return (reached, sent);
    }

    /// <summary>The steps that lead to a state of one replica, for a report.</summary>
    internal string Describe(int state)
    {
        var steps = new Stack<string>();
        for (; _origins[state].From >= 0; state = _origins[state].From)
        {
            var (_, _, action, message) = _origins[state];
            steps.Push(
                message < 0
                    ? action.ToString()
                    : $"{_messages[message].Message.Kind} of {_messages[message].Message.From}"
            );
        }

        return string.Join(", ", steps);
    }

    private ScopeReplica Replay(int state)
    {
        var path = new Stack<(ScopeAction Action, int Message)>();
        var at = state;
        for (; _origins[at].From >= 0; at = _origins[at].From)
            path.Push((_origins[at].Action, _origins[at].Message));
        var replica = new ScopeReplica(_origins[at].Replica + 1, _members);
        foreach (var (action, message) in path)
            replica.Take(action, message < 0 ? null : _messages[message]);
        return replica;
    }

    private int Name(int index, ScopeReplica replica, int from, ScopeAction action, int message)
    {
        var key = (index, _hash.Of(replica));
        if (_known.TryGetValue(key, out var known))
            return known;
        _known.Add(key, _views.Count);
        _origins.Add((index, from, action, message));
        var node = replica.Node;
        _views.Add(
            new LocalView(
                node.IsLeader,
                node.Term.Value,
                (int)node.CommitIndex.Value,
                [.. replica.Log.Entries.Select(entry => entry.Term.Value)],
                replica.Log.Durable < replica.Log.LastIndex,
                replica.Durable.Term.Value,
                replica.Durable.Vote.Value
            )
        );
        return _views.Count - 1;
    }

    private int IdOf(ScopeMessage message)
    {
        if (_messageIds.TryGetValue(message, out var id))
            return id;
        _messages.Add(message);
        return _messageIds[message] = _messages.Count - 1;
    }
}
