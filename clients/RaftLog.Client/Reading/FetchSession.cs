using System.Buffers;
using System.Runtime.InteropServices;
using RaftLog.Records;

namespace RaftLog.Client.Reading;

/// <summary>
/// The client's side of a fetch session with one broker (KIP-227): builds requests that name only what has changed, and
/// matches responses. Does no I/O. One request at a time; only <see cref="Close"/> may be called from another thread.
/// </summary>
/// <remarks>
/// A session is opened once a partition is idle, so a read to a fixed end never has one. In a session the broker
/// decides the order of the partitions, and not every broker rotates them fairly. So a response that leaves out a
/// partition with a backlog ends the session, and <see cref="FetchRotation"/> decides the order until every partition
/// is served again.
/// </remarks>
internal sealed class FetchSession
{
    private const int NoSession = 0;
    private const int OpeningEpoch = 0;
    private const int ClosingEpoch = -1;
    private const short LastVersionWithNames = 12;

    private readonly Dictionary<TopicPartition, Entry> _partitions = [];
    private readonly Dictionary<Guid, string> _topicNames = [];
    private volatile int _id;
    private volatile bool _isClosed;
    private int _nextEpoch = ClosingEpoch;
    private long _requestNumber;

    /// <summary>
    /// The highest API version for the last request. A session uses either topic ids or names throughout, even in a
    /// request without topics.
    /// </summary>
    internal short VersionMax { get; private set; }

    /// <summary>
    /// True if the broker has rejected the session of an incremental request, as after an eviction. A full request can
    /// follow at once.
    /// </summary>
    internal static bool IsRejected(FetchRequest request, FetchResponse response) =>
        request.SessionEpoch > OpeningEpoch
        && response.ErrorCode
            is ErrorCode.FetchSessionIdNotFound
                or ErrorCode.InvalidFetchSessionEpoch
                or ErrorCode.FetchSessionTopicIdError;

    /// <summary>
    /// Builds the request for these partitions and no others. A full request has them in the given order.
    /// </summary>
    internal FetchRequest NewRequest(FetchPosition[] positions, FetchLimits limits)
    {
        var epoch = _isClosed ? ClosingEpoch : _nextEpoch;
        var versionMax = Array.Exists(positions, static p => p.TopicId == Guid.Empty)
            ? LastVersionWithNames
            : short.MaxValue;
        if (epoch > OpeningEpoch && (versionMax != VersionMax || HasRecreatedTopic(positions)))
            epoch = OpeningEpoch;

        // Assume that the response will be lost. The broker's session state would then be unknown, so the next request
        // would have to replace the session.
        (_nextEpoch, VersionMax) = (Math.Min(epoch, OpeningEpoch), versionMax);
        var request = new FetchRequest
        {
            MaxWaitMs = (int)limits.WaitMax.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = limits.BytesMax,
            IsolationLevel = limits.Isolation.Level(),
            SessionId = _id,
            SessionEpoch = epoch,
        };
        _requestNumber++;
        _topicNames.Clear();
        FetchRequest.FetchTopic? topic = null;
        for (var i = 0; i < positions.Length; i++)
        {
            var (name, topicId, offset, lastEpoch) = positions[i];
            var entry = CollectionsMarshal.GetValueRefOrAddDefault(_partitions, name, out var isKnown) ??= new Entry();
            var isUnchanged = isKnown && (entry.Offset, entry.LastEpoch) == (offset, lastEpoch);
            (entry.TopicId, entry.Offset, entry.Index, entry.RequestNumber) = (topicId, offset, i, _requestNumber);
            (entry.LastEpoch, entry.IsReported, entry.HasRecords) = (lastEpoch, false, false);
            _topicNames[topicId] = name.Topic;
            if (isUnchanged && epoch > OpeningEpoch)
                continue;

            // A topic may appear several times in the request. Grouping by topic would let one topic starve the next.
            if (topic is null || topic.Topic != name.Topic)
                request.Topics.Add(topic = new FetchRequest.FetchTopic { Topic = name.Topic, TopicId = topicId });
            topic.Partitions.Add(
                new FetchRequest.FetchPartition
                {
                    Partition = name.Partition,
                    FetchOffset = offset,
                    LastFetchedEpoch = versionMax > LastVersionWithNames ? lastEpoch : LeaderEpochs.Unknown,
                    PartitionMaxBytes = limits.PartitionBytesMax,
                }
            );
        }

        if (_partitions.Count > positions.Length)
            ForgetOthers(request);
        return request;
    }

    /// <summary>Applies the response to the last request.</summary>
    /// <param name="request">The last request.</param>
    /// <param name="response">Its response.</param>
    /// <param name="rows">
    /// Receives a row for every partition. A partition omitted from an incremental response gets an empty row with its
    /// last known offsets.
    /// </param>
    internal void HandleResponse(FetchRequest request, FetchResponse response, List<FetchRow> rows)
    {
        if (response.ErrorCode == ErrorCode.FetchSessionIdNotFound)
            _id = NoSession;
        if (response.ErrorCode != ErrorCode.None)
            return;
        var hasRecords = false;
        foreach (var topic in response.Responses)
        {
            // Depending on its version, a response identifies a topic by name or by id.
            if (
                (topic.TopicId == Guid.Empty ? topic.Topic : _topicNames.GetValueOrDefault(topic.TopicId))
                is not { } name
            )
                continue;
            foreach (var row in topic.Partitions)
            {
                if (!_partitions.TryGetValue(new TopicPartition(name, row.PartitionIndex), out var entry))
                    continue;
                (entry.IsReported, entry.HighWatermark, entry.LastStableOffset) = (
                    true,
                    row.HighWatermark,
                    row.LastStableOffset
                );
                hasRecords |= entry.HasRecords =
                    RecordBatch.ReadFrame(row.Records.Bytes.Span, out _) == OperationStatus.Done;
                rows.Add(new FetchRow(entry.Index, row));
            }
        }

        if (request.SessionEpoch > OpeningEpoch)
            AddOmitted(rows);
        _id = response.SessionId;
        _nextEpoch = NextEpoch(request, hasRecords);
    }

    /// <summary>Ends the use of sessions.</summary>
    /// <returns>The request that frees the session at the broker; null if there is no session.</returns>
    internal FetchRequest? Close()
    {
        _isClosed = true;
        return _id is var id and not NoSession
            ? new FetchRequest { SessionId = id, SessionEpoch = ClosingEpoch }
            : null;
    }

    private void AddOmitted(List<FetchRow> rows)
    {
        foreach (var (name, entry) in _partitions)
        {
            if (entry.IsReported)
                continue;
            var row = entry.EmptyRow ??= new FetchResponse.PartitionData
            {
                PartitionIndex = name.Partition,
                Records = WireRecords.Empty,
            };
            (row.HighWatermark, row.LastStableOffset) = (entry.HighWatermark, entry.LastStableOffset);
            rows.Add(new FetchRow(entry.Index, row));
        }
    }

    private int NextEpoch(FetchRequest request, bool hasRecords)
    {
        var readsCommitted = request.IsolationLevel == Isolation.ReadCommitted.Level();
        var hasIdlePartition = false;
        foreach (var entry in _partitions.Values)
        {
            if (entry.HasRecords)
                continue;
            if (hasRecords && (readsCommitted ? entry.LastStableOffset : entry.HighWatermark) > entry.Offset)
                return ClosingEpoch;
            hasIdlePartition = true;
        }

        if (_id == NoSession)
            return hasIdlePartition ? OpeningEpoch : ClosingEpoch;
        return request.SessionEpoch == int.MaxValue ? 1 : request.SessionEpoch + 1;
    }

    private bool HasRecreatedTopic(FetchPosition[] positions)
    {
        foreach (var position in positions)
        {
            if (_partitions.TryGetValue(position.Name, out var entry) && entry.TopicId != position.TopicId)
                return true;
        }

        return false;
    }

    private void ForgetOthers(FetchRequest request)
    {
        FetchRequest.ForgottenTopic? topic = null;
        foreach (var (name, entry) in _partitions)
        {
            if (entry.RequestNumber == _requestNumber)
                continue;
            _partitions.Remove(name);
            if (request.SessionEpoch <= OpeningEpoch)
                continue;
            if (topic is null || topic.Topic != name.Topic)
                request.ForgottenTopicsData.Add(
                    topic = new FetchRequest.ForgottenTopic { Topic = name.Topic, TopicId = entry.TopicId }
                );
            topic.Partitions.Add(name.Partition);
        }
    }

    /// <summary>A partition of the last request.</summary>
    private sealed class Entry
    {
        internal Guid TopicId { get; set; }

        /// <summary>The fetch offset stored in the broker's session.</summary>
        internal long Offset { get; set; }

        internal int LastEpoch { get; set; }

        /// <summary>The last reported high watermark; -1 if unknown.</summary>
        internal long HighWatermark { get; set; } = -1;

        /// <summary>The last reported last stable offset; -1 if unknown.</summary>
        internal long LastStableOffset { get; set; } = -1;

        /// <summary>Reused for each response that omits the partition.</summary>
        internal FetchResponse.PartitionData? EmptyRow { get; set; }

        /// <summary>See <see cref="FetchRow.Index"/>.</summary>
        internal int Index { get; set; }

        /// <summary>The sequence number of the last request in which the partition was to be fetched.</summary>
        internal long RequestNumber { get; set; }

        /// <summary>True if the last response had a row for the partition.</summary>
        internal bool IsReported { get; set; }

        /// <summary>True if the last response had a whole batch of the partition.</summary>
        internal bool HasRecords { get; set; }
    }
}
