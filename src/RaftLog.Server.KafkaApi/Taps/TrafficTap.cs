using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Writing;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Taps;

/// <summary>The produce and fetch statistics collected for one observer. Thread-safe.</summary>
/// <param name="read">The partitions whose fetches are recorded.</param>
/// <param name="topic">The topic whose produces are recorded; null for all topics.</param>
internal sealed class TrafficTap(IEnumerable<RaftGroupId> read, Guid? topic)
{
    /// <summary>Bounds the clients tracked per partition, because clients choose their ids.</summary>
    private const int ReadersMax = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<(RaftGroupId Group, ErrorCode Error), (int Count, string? Message)> _rejections = [];
    private readonly Dictionary<RaftGroupId, Dictionary<ClientName, Reader>> _readers = read.ToDictionary(
        static group => group,
        static _ => new Dictionary<ClientName, Reader>()
    );
    private BatchTally _batches;

    internal BatchTally Batches
    {
        get
        {
            lock (_lock)
                return _batches;
        }
    }

    internal bool Counts(RaftGroupId group) => topic is null || topic == group.TopicId;

    internal void Produced(RaftGroupId group, int bytes, in ProduceTimes times)
    {
        if (!Counts(group))
            return;
        lock (_lock)
            _batches += BatchTally.Of(bytes, times);
    }

    internal void Rejected(RaftGroupId group, ErrorCode error, string? message)
    {
        if (!Counts(group))
            return;
        lock (_lock)
            _rejections[(group, error)] = (_rejections.GetValueOrDefault((group, error)).Count + 1, message);
    }

    internal void Fetched(ClientName name, RaftGroupId group, in FetchOutcome outcome)
    {
        if (!_readers.TryGetValue(group, out var readers))
            return;
        lock (readers)
        {
            if (!readers.TryGetValue(name, out var reader) && readers.Count < ReadersMax)
                readers.Add(name, reader = new Reader());
            reader?.Fetched(outcome);
        }
    }

    /// <summary>Lists rejection counts by partition and error, each with its latest message.</summary>
    internal List<(RaftGroupId Group, ErrorCode Error, int Count, string? Message)> ListRejections()
    {
        lock (_lock)
            return
            [
                .. _rejections.Select(static each =>
                    (each.Key.Group, each.Key.Error, each.Value.Count, each.Value.Message)
                ),
            ];
    }

    internal List<ReaderTally> ListReaders(RaftGroupId group)
    {
        if (!_readers.TryGetValue(group, out var readers))
            return [];
        lock (readers)
            return [.. readers.Select(static each => each.Value.TallyOf(each.Key))];
    }

    private sealed class Reader
    {
        /// <summary>
        /// A small bound is enough: a healthy consumer never repeats an offset, and a stuck consumer repeats it
        /// quickly.
        /// </summary>
        private const int OffsetsMax = 64;

        private readonly Dictionary<long, int> _served = [];
        private FetchOutcome _last;
        private bool _isTooOld;

        internal void Fetched(in FetchOutcome outcome)
        {
            _last = outcome;
            _isTooOld |= outcome.Error is ErrorCode.UnsupportedCompressionType or ErrorCode.UnsupportedVersion;
            if (
                outcome.HasRecords && (_served.TryGetValue(outcome.Offset, out var times) || _served.Count < OffsetsMax)
            )
                _served[outcome.Offset] = times + 1;
        }

        internal ReaderTally TallyOf(ClientName name)
        {
            var (offset, times) = _served
                .OrderByDescending(static each => each.Value)
                .ThenBy(static each => each.Key)
                .FirstOrDefault();
            var isDenied = _last.Error == ErrorCode.TopicAuthorizationFailed;
            return new ReaderTally(
                name,
                _last.Offset,
                times > 1 ? offset : null,
                times,
                isDenied,
                _last.DeniedGroup,
                _isTooOld
            );
        }
    }
}
