using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.LoadGenerator.Groups;

/// <summary>
/// Offset commit throughput: many groups commit ten partitions each, as fast as possible. Each connection has one
/// commit in flight, like a consumer. Afterwards each group's offsets are fetched and compared with its last commit.
/// </summary>
internal static class CommitProgram
{
    private const int Partitions = 10;
    private const short FindVersion = 4;
    private const short CommitVersion = 8;
    private const short FetchVersion = 8;
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FindMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(50);

    internal static async Task<int> RunAsync(
        string executable,
        int brokers,
        int groups,
        int connections,
        TimeSpan duration
    )
    {
        var work = Directory.CreateTempSubdirectory("raftlog-groups-").FullName;
        try
        {
            var control = DiskControl.MedianMs(work);
            await using var cluster = await RaftLogCluster.StartAsync(executable, brokers, work);
            using var topic = await Topic.CreateAsync(
                cluster.Bootstrap,
                new TopicOptions(Partitions, new Dictionary<string, string>())
            );
            var committers = await OpenAsync(cluster.Bootstrap, topic.Name, groups, connections);
            await DriveAsync(committers, WarmUp);
            foreach (var committer in committers)
                committer.Forget();
            var before = ProcessUsage.Read(cluster.ProcessIds);
            var clock = Stopwatch.StartNew();
            await DriveAsync(committers, duration);
            var seconds = clock.Elapsed.TotalSeconds;
            var cpu = ProcessUsage.Read(cluster.ProcessIds).CpuSeconds - before.CpuSeconds;
            var latencies = new Latencies();
            foreach (var committer in committers)
                latencies.Add(committer.Latencies);
            var commits = latencies.Histogram.TotalCount;
            foreach (var committer in committers)
                committer.Verify();
            var summary = LatencySummary.Of(latencies.Histogram)
                ?? throw new InvalidOperationException("Nothing was committed.");
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{cluster.Name}, {groups} groups x {Partitions} partitions, {connections} connections: {commits / seconds:F0} commits/s ({commits * Partitions / seconds:F0} offsets/s), p50 {summary.P50Ms:F2} ms, p99 {summary.P99Ms:F2} ms, p99.9 {summary.P999Ms:F2} ms, {cpu * 1e6 / commits:F0} CPU us/commit of all brokers, control {Math.Max(control, DiskControl.MedianMs(work)):F2} ms"
                )
            );
            foreach (var committer in committers)
                committer.Dispose();
            return 0;
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static Task DriveAsync(IEnumerable<Committer> committers, TimeSpan duration) =>
        Task.WhenAll(committers.Select(committer => KafkaConnection.RunAsync(() => committer.Drive(duration))));

    /// <summary>Distributes each coordinator's groups over the connections to that coordinator.</summary>
    private static async Task<List<Committer>> OpenAsync(string bootstrap, string topic, int groups, int connections)
    {
        var names = Enumerable
            .Range(0, groups)
            .Select(static i => string.Create(CultureInfo.InvariantCulture, $"bench-{i}"))
            .ToList();
        var coordinators = await FindAsync(bootstrap, names);
        var committers = new List<Committer>();
        foreach (var ofOne in coordinators.GroupBy(static row => new BrokerAddress(row.Host, row.Port, IsTls: false)))
        {
            var own = ofOne.Select(static row => row.Key).ToList();
            var share = Math.Clamp((int)Math.Round((double)connections * own.Count / groups), 1, own.Count);
            for (var i = 0; i < share; i++)
            {
                var connection = KafkaConnection.Open(ofOne.Key);
                committers.Add(new Committer(connection, topic, [.. own.Where((_, place) => place % share == i)]));
            }
        }

        return committers;
    }

    private static async Task<List<FindCoordinatorResponse.Coordinator>> FindAsync(string bootstrap, List<string> names)
    {
        using var connection = KafkaConnection.Open(BrokerAddress.FirstOf(bootstrap));
        var clock = Stopwatch.StartNew();
        while (true)
        {
            var response = connection.Call<FindCoordinatorResponse>(
                ApiKey.FindCoordinator,
                FindVersion,
                new FindCoordinatorRequest { CoordinatorKeys = names }
            );
            if (response.Coordinators.TrueForAll(static row => row.ErrorCode == ErrorCode.None))
                return response.Coordinators;
            if (clock.Elapsed > FindMax)
                throw new TimeoutException("The groups have no coordinators.");
            await Task.Delay(BetweenLooks);
        }
    }

    /// <summary>One connection and the groups that commit over it, one after the other.</summary>
    private sealed class Committer(KafkaConnection connection, string topic, List<string> groups) : IDisposable
    {
        private readonly long[] _positions = new long[groups.Count];
        private int _next;

        internal Latencies Latencies { get; private set; } = new();

        internal void Forget() => Latencies = new Latencies();

        internal void Drive(TimeSpan duration)
        {
            var clock = Stopwatch.StartNew();
            for (; clock.Elapsed < duration; _next = (_next + 1) % groups.Count)
            {
                var request = Commit(groups[_next], ++_positions[_next]);
                var sentAt = Stopwatch.GetTimestamp();
                var response = connection.Call<OffsetCommitResponse>(ApiKey.OffsetCommit, CommitVersion, request);
                Latencies.RecordSince(sentAt);
                if (response.Topics[0].Partitions.Find(static row => row.ErrorCode != ErrorCode.None) is { } rejected)
                    throw new IOException($"A commit of {groups[_next]} was refused: {rejected.ErrorCode}.");
            }
        }

        internal void Verify()
        {
            for (var i = 0; i < groups.Count; i++)
            {
                var response = connection.Call<OffsetFetchResponse>(
                    ApiKey.OffsetFetch,
                    FetchVersion,
                    new OffsetFetchRequest
                    {
                        Groups = [new OffsetFetchRequest.Group { GroupId = groups[i], Topics = null }],
                    }
                );
                var told = response
                    .Groups[0]
                    .Topics.SelectMany(static row => row.Partitions)
                    .Select(static row => row.CommittedOffset)
                    .ToList();
                if (
                    _positions[i] > 0
                    && (told.Count != Partitions || told.Exists(position => position != _positions[i]))
                )
                    throw new IOException($"{groups[i]} committed {_positions[i]} and has {string.Join(',', told)}.");
            }
        }

        public void Dispose() => connection.Dispose();

        private OffsetCommitRequest Commit(string group, long position) =>
            new()
            {
                GroupId = group,
                GenerationIdOrMemberEpoch = -1,
                Topics =
                [
                    new OffsetCommitRequest.Topic
                    {
                        Name = topic,
                        Partitions =
                        [
                            .. Enumerable
                                .Range(0, Partitions)
                                .Select(p => new OffsetCommitRequest.Partition
                                {
                                    PartitionIndex = p,
                                    CommittedOffset = position,
                                }),
                        ],
                    },
                ],
            };
    }
}
