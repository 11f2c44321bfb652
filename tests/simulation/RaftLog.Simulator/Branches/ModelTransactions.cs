using RaftLog.Coordination;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Replication.Writing;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// Runs the real <see cref="TransactionMachine"/> for one transactional id. It loads its last record for each request,
/// as after a failover.
/// </summary>
internal sealed class ModelTransactions(ModelSite site, string id)
{
    private const int TimeoutMs = 900_000;

    private readonly Queue<Action> _markers = new();
    private readonly List<(byte[] Key, byte[]? Value)> _log = [];
    private Guid _branch;

    private DecisionTime Now => new(site.Loop.NowMs, (long)site.Loop.Now.TotalMilliseconds);

    internal ProducerIdentity Init() =>
        Call(new InitProducer(id, ProducerIdentity.None, TimeoutMs) { SpareProducerId = site.NewToken() }).Producer;

    internal bool TryJoin(ProducerIdentity producer, ModelLog log) =>
        Call(new JoinTransaction(id, producer, [log.Partition.Name], Adds: true)).Error == ErrorCode.None;

    internal bool TryEnd(ProducerIdentity producer, bool commits) =>
        Call(new EndTransaction(id, producer, commits, IsProtocolV2: false)).Error == ErrorCode.None;

    /// <summary>Returns false if the last transaction is complete.</summary>
    internal bool TryWriteMarker()
    {
        if (!_markers.TryDequeue(out var write))
            return false;
        write();
        return true;
    }

    /// <summary>Continues from an earlier record, as after an unclean election of the coordinator's log.</summary>
    internal void LoseRecords(int count)
    {
        // Markers that are lost with their decision leave a hanging transaction, as in Kafka.
        WriteMarkers();
        _log.RemoveRange(Math.Max(0, _log.Count - count), Math.Min(count, _log.Count));
        _branch = site.Cluster.Broker.Metadata.NewTopicId();
        var machine = Load();
        Execute(machine, machine.BeginLeading(Term.Zero, Now));
    }

    internal void WriteMarkers()
    {
        while (TryWriteMarker())
            continue;
    }

    private TransactionMachine Load()
    {
        var machine = new TransactionMachine { Metadata = site.Cluster.Image, Branch = _branch };
        if (_log is [.., var (key, value)] && TransactionRecordCodec.Read(key, value) is { } record)
            machine.Replay(record);
        return machine;
    }

    private TransactionResponse Call(TransactionRequest request)
    {
        WriteMarkers();
        var machine = Load();
        var decision = machine.Decide(new Request(), request, Now);
        Execute(machine, decision);
        return decision.Responses is [var only] ? (TransactionResponse)only.Response : Call(request);
    }

    private void Execute(TransactionMachine machine, TransactionDecision decision)
    {
        _log.AddRange(decision.Records.Select(static each => TransactionRecordCodec.Write(each)));
        foreach (var order in decision.Markers)
        {
            if (order.Cause == TransactionEndCause.Branched)
                site.Loop.Statistics.Sometimes("transaction fenced");
            foreach (var partition in order.Transaction.Partitions)
                _markers.Enqueue(() => WriteMarker(partition, order));
            _markers.Enqueue(() => Execute(machine, machine.DecideMarkersWritten(order, Now)));
        }
    }

    private void WriteMarker(TopicPartition partition, MarkerWriteRequest order)
    {
        var kind = order.Transaction.BumpedEpoch ? MarkerKind.RaisesEpoch : MarkerKind.KeepsEpoch;
        if (partition.Topic == TopicNames.ConsumerOffsets)
            site.Coordinator.EndTransaction(order.Marker, kind);
        else
            site.Logs(partition.Topic)[partition.Partition].AppendMarker(order.Marker, kind);
    }

    private sealed class Request : IRequestHandle;
}
