using System.Collections.Concurrent;
using System.Diagnostics;
using RaftLog.Chaos.Clusters;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Chaos.Transactions;

/// <summary>
/// Continuously polls every broker for the stable offsets of the partitions that it leads and the groups that it
/// coordinates.
/// </summary>
internal sealed class StabilityObserver : IAsyncDisposable
{
    private const short ListOffsetsVersion = 7;
    private const short OffsetFetchVersion = 8;
    private const long Latest = -1;
    private static readonly TimeSpan BetweenRounds = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentQueue<StableSample> _samples = new();
    private readonly ConcurrentDictionary<string, StableSample> _newest = new();
    private readonly IReadOnlyList<string> _topics;
    private readonly IReadOnlyList<string> _groups;
    private readonly Stopwatch _clock;
    private readonly Task _loops;
    private volatile bool _isEnding;

    internal StabilityObserver(
        ChaosCluster cluster,
        IReadOnlyList<string> topics,
        IReadOnlyList<string> groups,
        Stopwatch clock
    )
    {
        (_topics, _groups, _clock) = (topics, groups, clock);
        _loops = Task.WhenAll(
            Enumerable.Range(0, cluster.Count).Select(broker => Task.Run(() => WatchAsync(cluster.BootstrapOf(broker))))
        );
    }

    internal IReadOnlyCollection<StableSample> Samples => _samples;

    private static IEnumerable<int> Partitions => Enumerable.Range(0, Pipeline.Partitions);

    /// <summary>Returns the latest sample for each partition of a topic or group.</summary>
    internal IEnumerable<StableSample> Newest(string name) =>
        Partitions.Select(partition => _newest.GetValueOrDefault($"{name}-{partition}"));

    /// <summary>True when every partition and group has a sample that was requested after the given time.</summary>
    internal bool HasSeenAll(TimeSpan since) =>
        _topics.Concat(_groups).SelectMany(Newest).All(sample => sample.AskedAt > since);

    /// <summary>True when every partition and group was sampled after the given time and is stable.</summary>
    internal bool IsAllStable(TimeSpan since) =>
        HasSeenAll(since) && !_newest.Values.Any(static sample => sample.IsHeld);

    internal string DescribeHeld() =>
        string.Join(
            ", ",
            _newest
                .Values.Where(static s => s.IsHeld)
                .Select(static s => $"{s.Subject} at {s.Stable} of {s.End}")
                .Order()
        );

    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        await _loops;
    }

    private async Task WatchAsync(string broker)
    {
        while (!_isEnding)
        {
            try
            {
                await AskForPartitionsAsync(broker);
                await AskForGroupsAsync(broker);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                // The broker is down or not responding.
            }

            await Polling.HoldAsync(BetweenRounds, CancellationToken.None);
        }
    }

    private async Task AskForPartitionsAsync(string broker)
    {
        var askedAt = _clock.Elapsed;
        var responses = await KafkaCall.AskAllAsync<ListOffsetsRequest, ListOffsetsResponse>(
            broker,
            [Question(isolation: 0), Question(isolation: 1)],
            ListOffsetsVersion
        );
        var (ends, stables) = (Offsets(responses[0]), Offsets(responses[1]));
        foreach (var subject in ends.Keys.Intersect(stables.Keys))
            Record(new StableSample(subject, askedAt, _clock.Elapsed, stables[subject], ends[subject]));
        return;

        ListOffsetsRequest Question(sbyte isolation) =>
            new()
            {
                ReplicaId = -1,
                IsolationLevel = isolation,
                Topics =
                [
                    .. _topics.Select(static topic => new ListOffsetsRequest.ListOffsetsTopic
                    {
                        Name = topic,
                        Partitions =
                        [
                            .. Partitions.Select(static p => new ListOffsetsRequest.ListOffsetsPartition
                            {
                                PartitionIndex = p,
                                Timestamp = Latest,
                            }),
                        ],
                    }),
                ],
            };

        static Dictionary<string, long> Offsets(ListOffsetsResponse response) =>
            response
                .Topics.SelectMany(static topic =>
                    topic
                        .Partitions.Where(static p => p is { ErrorCode: ErrorCode.None, Offset: >= 0 })
                        .Select(p => ($"{topic.Name}-{p.PartitionIndex}", p.Offset))
                )
                .ToDictionary();
    }

    private async Task AskForGroupsAsync(string broker)
    {
        var askedAt = _clock.Elapsed;
        var responses = await KafkaCall.AskAllAsync<OffsetFetchRequest, OffsetFetchResponse>(
            broker,
            [Question(requireStable: false), Question(requireStable: true)],
            OffsetFetchVersion
        );
        var (committed, strict) = (Rows(responses[0]), Rows(responses[1]));
        foreach (var subject in committed.Keys.Intersect(strict.Keys))
        {
            var position = committed[subject].CommittedOffset;
            Record(
                new StableSample(
                    subject,
                    askedAt,
                    _clock.Elapsed,
                    position,
                    strict[subject].ErrorCode == ErrorCode.None ? position : position + 1
                )
            );
        }

        return;

        OffsetFetchRequest Question(bool requireStable) =>
            new()
            {
                RequireStable = requireStable,
                Groups =
                [
                    .. _groups.Select(static group => new OffsetFetchRequest.Group
                    {
                        GroupId = group,
                        Topics =
                        [
                            new OffsetFetchRequest.TopicsRow
                            {
                                Name = Pipeline.Input,
                                PartitionIndexes = [.. Partitions],
                            },
                        ],
                    }),
                ],
            };

        static Dictionary<string, OffsetFetchResponse.Partitions> Rows(OffsetFetchResponse response) =>
            response
                .Groups.Where(static group => group.ErrorCode == ErrorCode.None)
                .SelectMany(static group =>
                    group
                        .Topics.SelectMany(static topic => topic.Partitions)
                        .Where(static p => p.ErrorCode is ErrorCode.None or ErrorCode.UnstableOffsetCommit)
                        .Select(p => ($"{group.GroupId}-{p.PartitionIndex}", p))
                )
                .ToDictionary();
    }

    private void Record(StableSample sample)
    {
        _samples.Enqueue(sample);
        _newest[sample.Subject] = sample;
    }
}
