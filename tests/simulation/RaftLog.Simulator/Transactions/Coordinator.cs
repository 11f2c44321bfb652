using RaftLog.Coordination;
using RaftLog.Coordination.Transactions;
using RaftLog.Replication.Writing;

namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Runs the broker's <see cref="TransactionMachine"/> for one leader term. It pauses and crashes with its node. A
/// deposed coordinator is not notified, and keeps sending its pending markers.
/// </summary>
internal sealed class Coordinator
{
    private const int RetryMs = 250;
    private const int TickMs = 100;

    private readonly TransactionMachine _machine = new();
    private readonly World _world;
    private readonly TransactionTransport _courier;
    private readonly CoordinatorLog _log;
    private readonly Term _term;
    private readonly int _incarnation;
    private readonly int _clockErrorMs;

    internal Coordinator(World world, TransactionTransport courier, CoordinatorLog log, Node node)
    {
        log.Elect(world);
        (_world, _courier, _log, _term, Node, _incarnation) = (world, courier, log, log.Term, node, node.Incarnation);
        _clockErrorMs = world.Random.Next(3000);
        foreach (var (key, value) in log.Records)
            _machine.Replay(TransactionRecordCodec.Read(key, value)!.Value);
        CarryOut(_machine.BeginLeading(_term, Now));
        After(TickMs, Tick);
    }

    internal Node Node { get; }

    internal bool IsAlive => Node.Incarnation == _incarnation;

    private DecisionTime Now =>
        new(Clients.FirstTimestampMs + _clockErrorMs + (_world.Now / World.Ms(1)), _world.Now / World.Ms(1));

    /// <summary>
    /// Sends the coordinator a request, which is delivered only while <paramref name="isWanted"/> returns true. The
    /// caller must transport the response.
    /// </summary>
    internal void Ask(TransactionRequest request, Func<bool> isWanted, Action<TransactionResponse> answered) =>
        ToSelf(() =>
        {
            if (isWanted())
                CarryOut(_machine.Decide(new Ticket(answered), request, Now));
        });

    private void ToSelf(Action deliver) => _courier.To(Node, () =>
        {
            if (IsAlive)
                deliver();
        });

    private void After(int milliseconds, Action action) =>
        _world.At(Node, World.Ms(milliseconds), action, counts: false);

    private void Tick()
    {
        if (_term != _log.Term || _courier.IsClosed)
            return;
        while (_machine.NextTimerMs <= Now.UptimeMs)
            CarryOut(_machine.DecideNextTimer(Now));
        After(TickMs, Tick);
    }

    private void CarryOut(TransactionDecision decision)
    {
        foreach (var record in decision.Records)
            _log.Append(_term, TransactionRecordCodec.Write(record));
        var (count, responses, orders) = (_log.Records.Count, decision.Responses.ToArray(), decision.Markers.ToArray());
        After(_world.Random.Next(10), () =>
        {
            if (!_log.TryCommit(_term, count))
                return;
            foreach (var (ticket, response) in responses)
                ((Ticket)ticket).Answered((TransactionResponse)response);
            foreach (var order in orders)
            {
                if (order.Cause == TransactionEndCause.TimedOut)
                    _world.Statistics.Sometimes("transaction timed out");
                if (order.Cause == TransactionEndCause.Inherited)
                    _world.Statistics.Sometimes("markers inherited");
                SendMarkers(order, [.. order.Transaction.Partitions.Select(static partition => partition.Partition)]);
            }
        });
    }

    private void SendMarkers(MarkerWriteRequest order, List<int> owed)
    {
        if (owed.Count == 0 || _courier.IsClosed)
            return;
        var kind = order.Transaction.BumpedEpoch ? MarkerKind.RaisesEpoch : MarkerKind.KeepsEpoch;
        foreach (var group in owed)
        {
            var node = _courier.Find(group);
            var reply = new ProduceReply(node, outcome => ToSelf(() => MarkerAnswered(order, owed, group, outcome)));
            _courier.To(node, () => node.Partitions[group].AppendMarker(order.Marker, kind, reply, 0));
        }

        // A deposed coordinator eventually stops retrying. Otherwise zombie coordinators would accumulate.
        if (_log.Term.Value - _term.Value < 3)
            After(RetryMs, () => SendMarkers(order, owed));
    }

    private void MarkerAnswered(MarkerWriteRequest order, List<int> owed, int group, ProduceOutcome outcome)
    {
        _world.Note("marker", group, order.Marker.ProducerId, (long)outcome.Status, outcome.BaseOffset.Value);
        if (outcome.IsDuplicate)
            _world.Statistics.Sometimes("repeated marker recognised");
        if (outcome.Status == ProduceStatus.CoordinatorFenced)
        {
            _world.Statistics.Sometimes("coordinator fenced");
            owed.Clear();
        }

        if (outcome.Status == ProduceStatus.Ok && owed.Remove(group) && owed.Count == 0)
            CarryOut(_machine.DecideMarkersWritten(order, Now));
    }

    private sealed record Ticket(Action<TransactionResponse> Answered) : IRequestHandle;
}
