using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>Builds a fetch response from the read results.</summary>
/// <param name="leadership">Provides leader hints.</param>
/// <param name="metrics">Counts the bytes sent.</param>
/// <param name="listener">The listener the request came in on.</param>
/// <param name="version">The request version.</param>
/// <param name="onlyStable">True for read_committed.</param>
/// <param name="expectedRows">The number of partitions that the response will list, if known; otherwise 0.</param>
internal sealed class FetchResponseBuilder(
    Leadership leadership,
    IRequestMetrics metrics,
    string listener,
    short version,
    bool onlyStable,
    int expectedRows
)
{
    private const short LeaderHintsFromVersion = 16;

    /// <summary>Shared by responses, and never changed.</summary>
    private static readonly List<FetchResponse.AbortedTransaction> NoneAborted = [];

    private FetchResponse.FetchableTopicResponse? _topic;
    private List<(FetchResponse.PartitionData Row, RaftGroupId Group, int ClientEpoch)>? _needLeaderHint;

    internal FetchResponse Response { get; } = new();

    /// <summary>True if the consumer has a rack, so that it may be fetching from a follower.</summary>
    internal bool HasRack { private get; init; }

    internal BorrowedBatches Borrowed { get; } = new();

    internal ErrorCode FirstError { get; private set; }

    internal static FetchResponse Failed(FetchPlan plan, ErrorCode error)
    {
        var response = new FetchResponse { ErrorCode = error };
        foreach (var target in plan.Listed)
        {
            var topic = new FetchResponse.FetchableTopicResponse
            {
                Topic = target.Query.TopicName,
                TopicId = target.Query.TopicId,
            };
            topic.Partitions.Add(
                new FetchResponse.PartitionData
                {
                    PartitionIndex = target.Query.Partition,
                    ErrorCode = error,
                    HighWatermark = -1,
                    Records = WireRecords.Empty,
                }
            );
            response.Responses.Add(topic);
        }

        return response;
    }

    /// <summary>Adds a partition and takes ownership of its batches.</summary>
    internal void Add(FetchTarget target)
    {
        if (target.EmptyRow is { } unchanged && onlyStable == (unchanged.AbortedTransactions is not null))
        {
            TopicOf(target.Query).Partitions.Add(unchanged);
            return;
        }

        var row = new FetchResponse.PartitionData
        {
            PartitionIndex = target.Query.Partition,
            ErrorCode = target.Error,
            HighWatermark = -1,
            Records = WireRecords.Empty,
        };
        if (target.Error == ErrorCode.None)
            Fill(row, target);
        else
            Fail(row, target);
        if (target.IsCaughtUp && row.Records.Length == 0)
            target.EmptyRow = row;
        TopicOf(target.Query).Partitions.Add(row);
    }

    /// <summary>Completes the request. Leader hints are looked up later, just before the response is written.</summary>
    internal void Respond(RequestContext context)
    {
        context.RecordError(FirstError);
        if (_needLeaderHint is null)
            context.Respond(Response, Borrowed);
        else
            context.RespondDeferred(ResponseWithHints, Borrowed);
    }

    private FetchResponse ResponseWithHints()
    {
        // _needLeaderHint is not null: this method is called only when the list exists.
        foreach (var (row, group, clientEpoch) in _needLeaderHint!)
        {
            if (leadership.FindHint(group, listener) is not { } hint)
                continue;
            if (version >= LeaderHintsFromVersion)
                AddLeaderHint(row, hint);

            // After an error, librdkafka stays with its follower for minutes unless the leader has changed.
            if (
                HasRack
                && row.ErrorCode == ErrorCode.NotLeaderOrFollower
                && (clientEpoch < 0 || clientEpoch == hint.Known.Epoch.Value)
            )
                row.PreferredReadReplica = hint.Known.Leader.Value;
        }

        return Response;
    }

    private void Fill(FetchResponse.PartitionData row, FetchTarget target)
    {
        if (target.HasOffsets)
        {
            var status = target.Status;
            row.HighWatermark = status.HighWatermark.Value;
            row.LastStableOffset = status.LastStableOffset.Value;
            row.LogStartOffset = status.LogStartOffset.Value;
        }

        if (target.PreferredReadReplica is { } follower)
            row.PreferredReadReplica = follower.Value;

        // Null for read_uncommitted: an empty list would claim that nothing was aborted (KP-32).
        row.AbortedTransactions = onlyStable ? ListAborted(target) : null;
        if (target.Diverging is { } end)
        {
            row.DivergingEpoch.Epoch = end.Term.Value;
            row.DivergingEpoch.EndOffset = end.EndOffset.Value;
        }

        if (target.TakeBatches() is not { } batches)
            return;
        Borrowed.Add(batches);
        row.Records = new WireRecords(new BatchRecords(batches));
        if (target.KnownName is { } name)
            metrics.Sent(name, batches.TotalBytes);
    }

    /// <summary>
    /// Lists aborted transactions by first offset, because some clients scan the list once, in step with the batches.
    /// </summary>
    private static List<FetchResponse.AbortedTransaction> ListAborted(FetchTarget target)
    {
        var aborted = new PartitionRead(ReadStatus.Ok, target.Status, target.Batches).ListAborted();
        if (aborted.Count == 0)
            return NoneAborted;
        var rows = new List<FetchResponse.AbortedTransaction>(aborted.Count);
        for (var i = 0; i < aborted.Count; i++)
            rows.Add(
                new FetchResponse.AbortedTransaction
                {
                    ProducerId = aborted[i].ProducerId,
                    FirstOffset = aborted[i].FirstOffset.Value,
                }
            );
        rows.Sort(static (a, b) => a.FirstOffset.CompareTo(b.FirstOffset));
        return rows;
    }

    private void Fail(FetchResponse.PartitionData row, FetchTarget target)
    {
        if (FirstError == ErrorCode.None)
            FirstError = target.Error;
        if ((version < LeaderHintsFromVersion && !HasRack) || target.Group is not { } group)
            return;
        if (target.Error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch))
            return;
        (_needLeaderHint ??= []).Add((row, group, target.Query.CurrentLeaderEpoch));
    }

    private void AddLeaderHint(FetchResponse.PartitionData row, in LeaderHint hint)
    {
        var leader = hint.Known.Leader.Value;
        row.CurrentLeader.LeaderId = leader;
        row.CurrentLeader.LeaderEpoch = hint.Known.Epoch.Value;
        if (Response.NodeEndpoints.Exists(known => known.NodeId == leader))
            return;
        Response.NodeEndpoints.Add(
            new FetchResponse.NodeEndpoint
            {
                NodeId = leader,
                Host = hint.Endpoint.Host,
                Port = hint.Endpoint.Port,
                Rack = hint.Rack,
            }
        );
    }

    private FetchResponse.FetchableTopicResponse TopicOf(in FetchQuery query)
    {
        if (_topic is not null && _topic.TopicId == query.TopicId && _topic.Topic == query.TopicName)
            return _topic;
        _topic = new FetchResponse.FetchableTopicResponse { Topic = query.TopicName, TopicId = query.TopicId };

        // Most consumers read one topic.
        if (Response.Responses.Count == 0)
            _topic.Partitions.Capacity = expectedRows;
        Response.Responses.Add(_topic);
        return _topic;
    }
}
