using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>
/// A request about several groups, each of which may have a coordinator of its own: asks each, and answers when the last has answered.
/// </summary>
/// <typeparam name="TRow">What the response holds for one group.</typeparam>
/// <param name="groups">Where coordinators are found.</param>
/// <param name="context">The request.</param>
/// <param name="count">How many rows the answer has.</param>
/// <param name="answer">Answers with all rows, in the order asked.</param>
internal sealed class GroupFanOut<TRow>(GroupCoordinator groups, RequestContext context, int count, Action<TRow[]> answer) : IPendingWork
    where TRow : class
{
    private readonly TRow?[] _rows = new TRow?[count];
    private readonly List<Call> _calls = [];
    private int _remaining = count + 1;

    /// <summary>A row that needs nobody to be asked.</summary>
    internal void Know(int place, TRow row) => Set(place, row);

    /// <summary>Has a group's coordinator make the row.</summary>
    internal void Ask(
        int place,
        string groupId,
        Func<GroupMachine, GroupCaller, GroupDecision> decide,
        Func<ErrorCode, TRow> refuse,
        Func<TRow, TRow>? finish = null) => _calls.Add(new Call(this, place, groupId, null, decide, refuse, finish));

    /// <summary>The same of a shard.</summary>
    internal void Ask(int place, CoordinatorShard shard, Func<GroupMachine, GroupCaller, GroupDecision> decide, Func<ErrorCode, TRow> refuse) =>
        _calls.Add(new Call(this, place, null, shard, decide, refuse, null));

    /// <summary>Begins, once every row is known or asked for.</summary>
    internal void Start()
    {
        context.Pend(this);
        foreach (var call in _calls)
        {
            if (call.Shard is { } shard) shard.Post(call);
            else groups.Post(call.GroupId!, call); // the one or the other
        }

        Release();
    }

    /// <inheritdoc/>
    public void Abandon()
    {
        // Whoever is still asked answers in no time.
    }

    /// <inheritdoc/>
    public void Hurry()
    {
        foreach (var call in _calls) call.Fail(ErrorCode.NotCoordinator);
    }

    private void Set(int place, TRow row)
    {
        if (Interlocked.CompareExchange(ref _rows[place], row, null) is null) Release();
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _remaining) == 0) answer(_rows!); // every row is there
    }

    private sealed class Call(
        GroupFanOut<TRow> all,
        int place,
        string? groupId,
        CoordinatorShard? shard,
        Func<GroupMachine, GroupCaller, GroupDecision> decide,
        Func<ErrorCode, TRow> refuse,
        Func<TRow, TRow>? finish) : GroupCall
    {
        internal string? GroupId => groupId;

        internal CoordinatorShard? Shard => shard;

        internal override GroupDecision Decide(GroupMachine machine, in Moment now) => decide(machine, ClientsOf.Caller(this, all.Context));

        internal override void Answer(object response) => all.Set(place, finish is null ? (TRow)response : finish((TRow)response));

        internal override void Fail(ErrorCode error) => all.Set(place, refuse(error));
    }

    private RequestContext Context => context;
}
