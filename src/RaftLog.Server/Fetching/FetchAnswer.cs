using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Handlers;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Fetching;

/// <summary>Puts what a fetch found into its answer.</summary>
/// <param name="services">Where leaders are known; its metrics are told what is sent.</param>
/// <param name="listener">The listener the request came in on.</param>
/// <param name="version">Its version.</param>
/// <param name="onlyStable">Whether it reads committed records only.</param>
internal sealed class FetchAnswer(HandlerServices services, string listener, short version, bool onlyStable)
{
    private const short LeaderHintsFromVersion = 16;

    private FetchResponse.FetchableTopicResponse? _topic;
    private List<(FetchResponse.PartitionData Row, RaftGroupId Group)>? _misdirected;

    /// <summary>The answer.</summary>
    internal FetchResponse Response { get; } = new();

    /// <summary>What its bytes are borrowed from.</summary>
    internal BorrowedBatches Borrowed { get; } = new();

    /// <summary>The first error in it.</summary>
    internal ErrorCode FirstError { get; private set; }

    /// <summary>Adds a partition, taking over its batches.</summary>
    internal void Add(FetchTarget target)
    {
        var row = new FetchResponse.PartitionData
        {
            PartitionIndex = target.Query.Partition,
            ErrorCode = target.Error,
            HighWatermark = -1,
            Records = WireRecords.Empty,
        };
        if (target.Error == ErrorCode.None) Fill(row, target);
        else Fail(row, target);
        TopicOf(target.Query).Partitions.Add(row);
    }

    /// <summary>Gives the finished answer. One that tells where the leaders are looks when its turn has come.</summary>
    internal void GiveTo(RequestContext context)
    {
        context.Note(FirstError);
        if (_misdirected is null) context.Respond(Response, Borrowed);
        else context.RespondInTurn(ResponseWithHints, Borrowed);
    }

    private FetchResponse ResponseWithHints()
    {
        foreach (var (row, group) in _misdirected!) // only asked for when there are some
        {
            if (Leadership.HintAt(services, group, listener) is { } hint) HintAtLeader(row, hint);
        }

        return Response;
    }

    private void Fill(FetchResponse.PartitionData row, FetchTarget target)
    {
        if (target.KnowsEnds)
        {
            var status = target.Status;
            row.HighWatermark = status.HighWatermark.Value;
            row.LastStableOffset = status.LastStableOffset.Value;
            row.LogStartOffset = status.LogStartOffset.Value;
        }

        // Null for those who read everything: an empty list would promise that nothing was aborted (KP-32).
        row.AbortedTransactions = onlyStable ? ListAborted(target) : null;
        if (target.Diverging is { } end)
        {
            row.DivergingEpoch.Epoch = end.Term.Value;
            row.DivergingEpoch.EndOffset = end.EndOffset.Value;
        }

        if (target.TakeBatches() is not { } batches) return;
        Borrowed.Add(batches);
        row.Records = new WireRecords(new BatchRecords(batches));
        if (target.KnownName is { } name) services.Metrics.Sent(name, batches.TotalBytes);
    }

    /// <summary>By first offset: some clients go through the list once, beside the batches.</summary>
    private static List<FetchResponse.AbortedTransaction> ListAborted(FetchTarget target)
    {
        var aborted = new PartitionRead(ReadStatus.Ok, target.Status, target.Batches).ListAborted();
        var rows = new List<FetchResponse.AbortedTransaction>(aborted.Count);
        for (var i = 0; i < aborted.Count; i++)
            rows.Add(new FetchResponse.AbortedTransaction { ProducerId = aborted[i].ProducerId, FirstOffset = aborted[i].FirstOffset.Value });
        rows.Sort(static (a, b) => a.FirstOffset.CompareTo(b.FirstOffset));
        return rows;
    }

    private void Fail(FetchResponse.PartitionData row, FetchTarget target)
    {
        if (FirstError == ErrorCode.None) FirstError = target.Error;
        if (version < LeaderHintsFromVersion || target.Group is not { } group) return;
        if (target.Error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)) return;
        (_misdirected ??= []).Add((row, group));
    }

    private void HintAtLeader(FetchResponse.PartitionData row, in LeaderHint hint)
    {
        var leader = hint.Known.Leader.Value;
        row.CurrentLeader.LeaderId = leader;
        row.CurrentLeader.LeaderEpoch = hint.Known.Epoch.Value;
        if (Response.NodeEndpoints.Exists(known => known.NodeId == leader)) return;
        Response.NodeEndpoints.Add(new FetchResponse.NodeEndpoint
        {
            NodeId = leader,
            Host = hint.Endpoint.Host,
            Port = hint.Endpoint.Port,
            Rack = hint.Rack,
        });
    }

    private FetchResponse.FetchableTopicResponse TopicOf(in FetchQuery query)
    {
        if (_topic is not null && _topic.TopicId == query.TopicId && _topic.Topic == query.TopicName) return _topic;
        _topic = new FetchResponse.FetchableTopicResponse { Topic = query.TopicName, TopicId = query.TopicId };
        Response.Responses.Add(_topic);
        return _topic;
    }
}
