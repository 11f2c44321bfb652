using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// The weakest consumer: the only member of a classic group, without leader epochs or topic ids, and with
/// <c>auto.offset.reset=latest</c>. It keeps its positions until the coordinator rejects it.
/// </summary>
internal sealed class ModelConsumer(ModelSite site, string group)
{
    private const int SessionTimeoutMs = 1_800_000;

    private (string Id, int Generation)? _member;

    internal string Group => group;

    private Dictionary<int, long> Positions { get; } = [];

    /// <summary>Returns the next records of each partition; null if the consumer has no positions yet.</summary>
    internal List<LoggedRecord>? Poll(int recordsMax)
    {
        if (_member is null)
            Join();
        List<LoggedRecord> polled = [];
        foreach (var (partition, log) in site.Logs(ModelSite.Input).Index())
        {
            if (!Positions.TryGetValue(partition, out var position))
            {
                if (FetchOffset(partition) is not { } committed)
                {
                    Stop();
                    return null;
                }

                position = committed.Offset;
            }

            if (position < log.Start || position > log.StableEnd)
                position = log.StableEnd;
            var records = log.ReadCommitted(position).Take(recordsMax).ToList();
            Positions[partition] = records is [.., var last] ? last.Offset + 1 : position;
            polled.AddRange(records);
        }

        site.Note($"{group} is at {string.Join(", ", Positions)}");
        return polled;
    }

    /// <summary>Returns false if the coordinator rejects the member, which then stops.</summary>
    /// <param name="producer">The producer whose transaction commits the offsets.</param>
    internal bool TryCommit(ProducerIdentity? producer = null) =>
        TryCommit(Positions.ToDictionary(static each => each.Key, static each => (each.Value, "")), producer);

    internal bool TryCommit(Dictionary<int, (long Offset, string Metadata)> offsets, ProducerIdentity? producer = null)
    {
        // The request handler finds the topic's id in the metadata of the coordinator's broker.
        if (!site.Coordinator.Image.TryGetTopic(ModelSite.Input, out var topic))
            return false;
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = _member?.Id ?? "",
            GenerationIdOrMemberEpoch = _member?.Generation ?? -1,
            Topics = [new() { Name = topic.Name, TopicId = topic.Id }],
        };
        foreach (var (partition, (offset, metadata)) in offsets.Where(each => each.Key < topic.Partitions.Length))
            request
                .Topics[0]
                .Partitions.Add(
                    new()
                    {
                        PartitionIndex = partition,
                        CommittedOffset = offset,
                        CommittedMetadata = metadata,
                    }
                );
        var response = site.Coordinator.Call<OffsetCommitResponse>(
            (machine, caller, now) =>
                producer is null
                    ? machine.DecideOffsetCommit(caller, request, now)
                    : machine.DecideTransactionalCommit(caller, request, now),
            producer
        );
        if (response.Topics[0].Partitions.TrueForAll(static each => each.ErrorCode == ErrorCode.None))
            return true;
        Stop();
        return false;
    }

    /// <summary>Returns -1 if the group has no offset, and null if the request must be repeated.</summary>
    internal (long Offset, string? Metadata)? FetchOffset(int partition, bool requireStable = true)
    {
        var request = new OffsetFetchRequest.Group
        {
            GroupId = group,
            Topics = [new() { Name = ModelSite.Input, PartitionIndexes = [partition] }],
        };
        var response = site.Coordinator.Call<OffsetFetchResponse.Group>(
            (machine, caller, _) => machine.DecideOffsetFetch(caller, request, requireStable)
        );
        return response.Topics is [{ Partitions: [{ ErrorCode: ErrorCode.None } row] }]
            ? (row.CommittedOffset, row.Metadata)
            : null;
    }

    /// <summary>Gives the group its first offsets in a new topic, so that it must receive all its records.</summary>
    internal void StartAtZero()
    {
        Rejoin();
        foreach (var (partition, _) in site.Logs(ModelSite.Input).Index())
            Positions[partition] = 0;
        Invariant.Check(TryCommit());
    }

    internal void Rejoin()
    {
        Stop();
        Join();
    }

    /// <summary>Ends the process without leaving the group.</summary>
    internal void Stop()
    {
        _member = null;
        Positions.Clear();
    }

    private void Join()
    {
        var join = new JoinGroupRequest
        {
            GroupId = group,
            SessionTimeoutMs = SessionTimeoutMs,
            RebalanceTimeoutMs = 1000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        };
        var joined = site.Coordinator.Call<JoinGroupResponse>(
            (machine, caller, now) => machine.DecideJoin(caller, join, now)
        );
        var sync = new SyncGroupRequest
        {
            GroupId = group,
            MemberId = joined.MemberId,
            GenerationId = joined.GenerationId,
        };
        var synced = site.Coordinator.Call<SyncGroupResponse>(
            (machine, caller, now) => machine.DecideSync(caller, sync, now)
        );
        Invariant.Check(synced.ErrorCode == ErrorCode.None);
        _member = (joined.MemberId, joined.GenerationId);
    }
}
