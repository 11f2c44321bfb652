using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>
/// Fans a multi-group request out to each group's coordinator, and responds when all results have arrived.
/// </summary>
/// <typeparam name="TRow">The response row for one group.</typeparam>
/// <param name="groups">Routes calls to the coordinators.</param>
/// <param name="count">The number of response rows.</param>
/// <param name="respond">Sends the response, given all rows in request order.</param>
internal sealed class GroupFanOut<TRow>(
    GroupCoordinator groups,
    RequestContext context,
    int count,
    Action<TRow[]> respond
) : IPendingWork
    where TRow : class
{
    private readonly TRow?[] _rows = new TRow?[count];
    private readonly List<Call> _calls = [];
    private int _remaining = count + 1;

    /// <summary>Sets a row that needs no coordinator call.</summary>
    internal void SetResult(int index, TRow row) => Set(index, row);

    internal void AddCall(
        int index,
        string groupId,
        Func<GroupMachine, GroupCaller, GroupDecision> decide,
        Func<ErrorCode, TRow> errorRow,
        Func<TRow, TRow>? finish = null,
        bool givesPositions = false
    ) => _calls.Add(new Call(this, index, groupId, null, decide, errorRow, finish, givesPositions));

    internal void AddCall(
        int index,
        CoordinatorShard shard,
        Func<GroupMachine, GroupCaller, GroupDecision> decide,
        Func<ErrorCode, TRow> errorRow
    ) => _calls.Add(new Call(this, index, null, shard, decide, errorRow, null));

    /// <summary>Posts the calls. Every row must already be set or have a call.</summary>
    internal void Start()
    {
        context.SetPendingWork(this);
        foreach (var call in _calls)
        {
            if (call.Shard is { } shard)
                shard.Post(call);
            else
                groups.Post(call.GroupId!, call); // A call without a shard has a GroupId.
        }

        Release();
    }

    public void Abandon()
    {
        // Nothing to cancel: outstanding calls complete quickly.
    }

    public void CompleteEarly()
    {
        foreach (var call in _calls)
            call.Fail(ErrorCode.NotCoordinator);
    }

    private void Set(int index, TRow row)
    {
        if (Interlocked.CompareExchange(ref _rows[index], row, null) is null)
            Release();
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _remaining) == 0)
            // No element of _rows is null: every row has been set.
            respond(_rows!);
    }

    private sealed class Call(
        GroupFanOut<TRow> fanOut,
        int index,
        string? groupId,
        CoordinatorShard? shard,
        Func<GroupMachine, GroupCaller, GroupDecision> decide,
        Func<ErrorCode, TRow> errorRow,
        Func<TRow, TRow>? finish,
        bool givesPositions = false
    ) : GroupCall
    {
        internal override bool GivesPositions => givesPositions;

        internal string? GroupId => groupId;

        internal CoordinatorShard? Shard => shard;

        internal override GroupDecision Decide(GroupMachine machine, in DecisionTime now) =>
            decide(machine, GroupCallers.Caller(this, fanOut.Context));

        internal override void Respond(object response) =>
            fanOut.Set(index, finish is null ? (TRow)response : finish((TRow)response));

        internal override void Fail(ErrorCode error) => fanOut.Set(index, errorRow(error));
    }

    private RequestContext Context => context;
}
