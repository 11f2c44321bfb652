using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;
using RaftLog.Storage.Disks;

namespace RaftLog.Server.KafkaApi.Produce;

/// <summary>Builds a Produce response. Guarded by the operation's lock.</summary>
internal sealed class ProduceResponseBuilder
{
    private const short LeaderHintsFromVersion = 10;

    private readonly List<ProduceResponse.PartitionProduceResponse> _slots = [];
    private readonly List<RaftGroupId?> _groups = [];
    private List<int>? _needLeaderHint;
    private readonly Leadership _leadership;
    private readonly IPartitionLookup _partitions;
    private readonly NodeId _self;
    private readonly string _listener;
    private readonly short _version;
    private readonly bool _isTransactional;
    private int _recordErrors;

    internal ProduceResponseBuilder(
        ProduceRequest request,
        short version,
        string listener,
        Leadership leadership,
        IPartitionLookup partitions,
        NodeId self
    )
    {
        _version = version;
        _isTransactional = !string.IsNullOrEmpty(request.TransactionalId);
        _listener = listener;
        _leadership = leadership;
        _partitions = partitions;
        _self = self;
        foreach (var topic in request.TopicData)
        {
            var response = new ProduceResponse.TopicProduceResponse { Name = topic.Name, TopicId = topic.TopicId };
            foreach (var partition in topic.PartitionData)
            {
                var row = new ProduceResponse.PartitionProduceResponse { Index = partition.Index, BaseOffset = -1 };
                response.PartitionResponses.Add(row);
                _slots.Add(row);
                _groups.Add(null);
            }

            Response.Responses.Add(response);
        }
    }

    internal ProduceResponse Response { get; } = new();

    /// <summary>The number of partitions in the response.</summary>
    internal int Slots => _slots.Count;

    /// <summary>
    /// The number of additional record errors that fit. Only the handler's thread rejects batches, so it may read this
    /// without the lock.
    /// </summary>
    internal int RecordErrorsLeft => BatchRejection.RecordErrorsMax - _recordErrors;

    internal ErrorCode FirstError { get; private set; }

    /// <summary>Records a slot's partition, for leader hints and traffic taps.</summary>
    internal void SetGroup(int slot, RaftGroupId group) => _groups[slot] = group;

    /// <summary>The partition of a slot; null if it does not exist.</summary>
    internal RaftGroupId? GroupOf(int slot) => _groups[slot];

    internal void Produced(int slot, in ProduceOutcome outcome)
    {
        var row = _slots[slot];
        row.LogStartOffset = outcome.LogStartOffset.Value;
        if (outcome.Status == ProduceStatus.Ok)
        {
            row.BaseOffset = outcome.BaseOffset.Value;
            row.LogAppendTimeMs = outcome.LogAppendTimeMs;
            return;
        }

        // If the batch is not part of its transaction, the producer can abort the transaction and continue (KP-53).
        Fail(
            row,
            _isTransactional && outcome.Status == ProduceStatus.InvalidTransactionState
                ? ErrorCode.TransactionAbortable
                : ProduceErrors.Of(outcome.Status)
        );
        row.ErrorMessage = ErrorMessageOf(slot, outcome.Status);
        if (outcome.Status == ProduceStatus.NotLeader)
            (_needLeaderHint ??= []).Add(slot);
    }

    /// <summary>Records that a batch was rejected before it reached its partition.</summary>
    internal void Rejected(int slot, BatchRejection rejection)
    {
        var row = _slots[slot];
        Fail(row, rejection.Error);
        row.ErrorMessage = rejection.Message;
        if (rejection.Error == ErrorCode.NotLeaderOrFollower)
            (_needLeaderHint ??= []).Add(slot);
        foreach (var (index, message) in rejection.RecordErrors)
        {
            if (_recordErrors == BatchRejection.RecordErrorsMax)
                return;
            _recordErrors++;
            row.RecordErrors.Add(
                new ProduceResponse.BatchIndexAndErrorMessage { BatchIndex = index, BatchIndexErrorMessage = message }
            );
        }
    }

    /// <summary>Completes the request. Leader hints are looked up later, just before the response is written.</summary>
    internal void Respond(RequestContext context)
    {
        if (_needLeaderHint is null || _version < LeaderHintsFromVersion)
            context.Respond(Response);
        else
            context.RespondDeferred(ResponseWithHints);
    }

    /// <summary>Reports the failed batches to the traffic taps.</summary>
    internal void ReportRejections(TrafficTaps taps)
    {
        for (var slot = 0; slot < _slots.Count; slot++)
        {
            if (_slots[slot] is { ErrorCode: not ErrorCode.None } row && _groups[slot] is { } group)
                taps.Rejected(group, row.ErrorCode, row.ErrorMessage);
        }
    }

    /// <summary>Records that the request timed out before this batch completed.</summary>
    internal void TimedOut(int slot) => Fail(_slots[slot], ErrorCode.RequestTimedOut);

    private void Fail(ProduceResponse.PartitionProduceResponse row, ErrorCode error)
    {
        row.ErrorCode = error;
        if (FirstError == ErrorCode.None)
            FirstError = error;
    }

    private ProduceResponse ResponseWithHints()
    {
        // _needLeaderHint is not null: this method is called only when the list exists.
        foreach (var slot in _needLeaderHint!)
            AddLeaderHint(slot);
        return Response;
    }

    /// <summary>
    /// Adds a leader hint, saving the producer a Metadata request (KIP-951). Producers accept the hint only if its
    /// epoch is newer than theirs.
    /// </summary>
    private void AddLeaderHint(int slot)
    {
        if (_groups[slot] is not { } group || _leadership.FindHint(group, _listener) is not { } hint)
            return;
        var leader = hint.Known.Leader.Value;
        _slots[slot].CurrentLeader.LeaderId = leader;
        _slots[slot].CurrentLeader.LeaderEpoch = hint.Known.Epoch.Value;
        if (Response.NodeEndpoints.Exists(known => known.NodeId == leader))
            return;
        Response.NodeEndpoints.Add(
            new ProduceResponse.NodeEndpoint
            {
                NodeId = leader,
                Host = hint.Endpoint.Host,
                Port = hint.Endpoint.Port,
                Rack = hint.Rack,
            }
        );
    }

    /// <summary>Returns an explanatory message if the error code alone is not actionable.</summary>
    private string? ErrorMessageOf(int slot, ProduceStatus status) =>
        status switch
        {
            ProduceStatus.NotEnoughReplicas
                when _groups[slot] is { } group && _partitions.TryGet(group, out var partition) =>
                $"{partition.InSyncCount} replicas are in sync, and acks=all needs {partition.InSyncReplicasMin} (min.insync.replicas).",
            ProduceStatus.StorageError
                when _groups[slot] is { } group && _partitions.TryGet(group, out var partition) => DescribeShortage(
                partition
            ),
            ProduceStatus.Overloaded =>
                "The partition leader has too much uncommitted data, or is promoting a mirror. Retry the request.",
            ProduceStatus.ReadOnly =>
                "The topic is a read-only mirror. Produce to its source, or run 'raftlog mirror promote' first.",
            _ => null,
        };

    private string? DescribeShortage(Partition partition)
    {
        const string Remedy = "Trim or delete a topic, or enlarge the volume.";
        return (partition.StorageShortage, partition.FullReplicas.ToList()) switch
        {
            (DiskFailure.Resources, _) =>
                $"Broker {_self} has too many open files, or no kernel memory. Its log has the details.",
            (_, [var only]) => $"The disk of broker {only} is full. {Remedy}",
            (_, [_, ..] several) => $"The disks of brokers {string.Join(", ", several)} are full. {Remedy}",
            (DiskFailure.Full, _) => $"The disk of broker {_self} is full. {Remedy}",
            _ => null,
        };
    }
}
