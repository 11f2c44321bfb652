using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>Fans a multi-group request out to each group's coordinator, and responds when all results have arrived.</summary>
/// <typeparam name="TRow">The response row for one group.</typeparam>
/// <param name="groups">Routes calls to the coordinators.</param>
/// <param name="context">The request.</param>
/// <param name="count">The number of response rows.</param>
/// <param name="answer">Sends the response, given all rows in request order.</param>
internal sealed class GroupFanOut<TRow>(GroupCoordinator groups, RequestContext context, int count, Action<TRow[]> answer) : IPendingWork
    where TRow : class
{
    private readonly TRow?[] _rows = new TRow?[count];
    private readonly List<Call> _calls = [];
    private int _remaining = count + 1;

    /// <summary>Sets a row that needs no coordinator call.</summary>
    internal void Know(int place, TRow row) => Set(place, row);

    /// <summary>Adds a call that gets a row from a group's coordinator.</summary>
    internal void Ask(
        int place,
        string groupId,
        Func<GroupMachine, GroupCaller, GroupDecision> decide,
        Func<ErrorCode, TRow> refuse,
        Func<TRow, TRow>? finish = null) => _calls.Add(new Call(this, place, groupId, null, decide, refuse, finish));

    /// <summary>Adds a call that gets a row from a coordinator shard.</summary>
    internal void Ask(int place, CoordinatorShard shard, Func<GroupMachine, GroupCaller, GroupDecision> decide, Func<ErrorCode, TRow> refuse) =>
        _calls.Add(new Call(this, place, null, shard, decide, refuse, null));

    /// <summary>Posts the calls. Every row must already be set or have a call.</summary>
    internal void Start()
    {
        context.Pend(this);
        foreach (var call in _calls)
        {
            if (call.Shard is { } shard) shard.Post(call);
            else groups.Post(call.GroupId!, call); // a call has a shard or a group id
        }

        Release();
    }

    /// <inheritdoc/>
    public void Abandon()
    {
        // Nothing to cancel: outstanding calls complete quickly.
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
        if (Interlocked.Decrement(ref _remaining) == 0) answer(_rows!); // all rows are set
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

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) => decide(machine, GroupCallers.Caller(this, all.Context));

        internal override void Answer(object response) => all.Set(place, finish is null ? (TRow)response : finish((TRow)response));

        internal override void Fail(ErrorCode error) => all.Set(place, refuse(error));
    }

    private RequestContext Context => context;
}
