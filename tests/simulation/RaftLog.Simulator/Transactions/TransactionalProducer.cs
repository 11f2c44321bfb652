using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Replication.Writing;
using RaftLog.Simulator.Claims;

namespace RaftLog.Simulator.Transactions;

/// <summary>
/// Runs transactions across the groups, one at a time. It may commit, abort (also with batches in flight), or crash.
/// </summary>
/// <remarks>
/// Protocol v1 cannot distinguish a late request from a request of the next transaction (KIP-890). So v1 requests reach
/// the coordinator only while the producer waits for them, and the producer bumps its epoch after abandoning a batch,
/// as real clients do. With v2, any request may arrive at any time.
/// </remarks>
internal sealed class TransactionalProducer(
    World world,
    TransactionTransport courier,
    Func<Coordinator?> coordinator,
    TransactionFates fates,
    int groups,
    int number,
    bool isProtocolV2
)
{
    private const int RetryMs = 300;
    private const int TimeoutMs = 2500;
    private const int Keys = 8;

    private readonly PayloadPool _pool = new(poisonOnReturn: true);
    private readonly string _name = $"producer-{number}";
    private readonly int[] _sequences = new int[groups];
    private readonly List<TransactionalBatch> _unacknowledged = [];
    private ProducerIdentity _identity = ProducerIdentity.None;
    private int _transaction;

    /// <summary>Incremented at each state change, to invalidate earlier timers and responses.</summary>
    private int _step;

    internal void Start() =>
        Ask(new InitProducer(_name, _identity, TimeoutMs) { SpareProducerId = 5000 + number }, Rest, StartAnew);

    /// <summary>Stops the producer permanently, in any state.</summary>
    internal void Die() => _step++;

    private void StartAnew()
    {
        _identity = ProducerIdentity.None;
        Start();
    }

    private void Rest() => After(world.Random.Chance(0.5) ? 0 : world.Random.Next(500), Begin);

    private void Begin()
    {
        _transaction = fates.Begin();
        _unacknowledged.Clear();
        for (var left = 1 + world.Random.Next(4); left > 0; left--)
        {
            var group = world.Random.Next(groups);
            _unacknowledged.Add(
                new TransactionalBatch(
                    _transaction,
                    group,
                    _identity,
                    _sequences[group]++,
                    (byte)world.Random.Next(Keys)
                )
            );
        }

        if (isProtocolV2)
            Write();
        else
            Ask(
                new JoinTransaction(
                    _name,
                    _identity,
                    [.. _unacknowledged.Select(static batch => new TopicPartition("t", batch.Group))],
                    Adds: true
                ),
                Write,
                Start
            );
    }

    private void Write()
    {
        After(world.Random.Chance(0.25) ? world.Random.Next(20) : TimeoutMs, () => End(commits: false));
        Repeat(() =>
        {
            foreach (var batches in _unacknowledged.GroupBy(static batch => batch.Group))
                Send(courier.Find(batches.Key), [.. batches]);
        });
    }

    /// <summary>Sends batches in order, as over a single connection.</summary>
    private void Send(Node node, TransactionalBatch[] batches)
    {
        var step = _step;
        var verifier = new Verifier(world, courier, coordinator, node, _name, adds: isProtocolV2);
        courier.To(node, () =>
        {
            foreach (var batch in batches)
            {
                var reply = new ProduceReply(node, outcome => ReplyIn(step, () => Answered(batch, outcome)));
                node.Partitions[batch.Group].Produce(batch.Build(_pool, verifier), AckLevel.Quorum, reply, 0);
            }
        });
    }

    private void Answered(TransactionalBatch batch, ProduceOutcome outcome)
    {
        world.Note("in transaction", batch.Transaction, batch.Group, (long)outcome.Status, outcome.BaseOffset.Value);
        if (outcome.Status is ProduceStatus.InvalidTransactionState or ProduceStatus.InvalidProducerEpoch)
            End(commits: false);
        if (outcome.Status != ProduceStatus.Ok || !_unacknowledged.Remove(batch))
            return;
        fates.Acknowledged(batch, outcome.BaseOffset);
        if (_unacknowledged.Count > 0)
            return;
        _step++;
        if (world.Random.Chance(0.05))
            After(world.Random.Next(2 * TimeoutMs), StartAnew);
        else
            After(world.Random.Next(100), () => End(commits: world.Random.Chance(0.6)));
    }

    private void End(bool commits)
    {
        if (commits)
            fates.AsksToCommit(_transaction);
        Ask(new EndTransaction(_name, _identity, commits, isProtocolV2), Ended, Start);

        void Ended()
        {
            world.Statistics.Sometimes(commits ? "transaction committed" : "transaction aborted");
            fates.Observe(_transaction, commits, "its producer");
            if (isProtocolV2 || _unacknowledged.Count == 0)
                Rest();
            else
                Start();
        }
    }

    private void Ask(TransactionRequest request, Action granted, Action rejected)
    {
        var step = ++_step;
        Repeat(() =>
            coordinator()
                ?.Ask(request, () => isProtocolV2 || step == _step, response => ReplyIn(step, () => Take(response)))
        );

        void Take(TransactionResponse response)
        {
            world.Note(request.GetType().Name, number, _transaction, (long)response.Error, response.Producer.Epoch);
            if (response.Error == ErrorCode.ConcurrentTransactions)
                return;
            _step++;
            if (response.Error != ErrorCode.None)
            {
                rejected();
                return;
            }

            if (response.Producer != _identity)
                Array.Clear(_sequences);
            _identity = response.Producer;
            granted();
        }
    }

    private void Repeat(Action attempt)
    {
        attempt();
        After(RetryMs, () => Repeat(attempt));
    }

    private void ReplyIn(int step, Action action) => courier.ToClient(OnlyIn(step, action));

    private void After(int milliseconds, Action action) =>
        world.At(World.Ms(milliseconds), OnlyIn(_step, action), counts: false);

    private Action OnlyIn(int step, Action action) =>
        () =>
        {
            if (step == _step)
                action();
        };
}
