using Microsoft.Extensions.Time.Testing;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Groups;

/// <summary>
/// The lifecycle of a coordinator shard on a real partition: loading, requests during loading, and shutdown.
/// </summary>
public sealed class GroupShardTests
{
    private const string Group = "g";

    [Fact]
    public async Task A_shard_without_a_free_loader_thread_reports_it_and_loads_later()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CommitAsync(client, 7);
        broker.Handlers.Groups.Dispose();
        broker.Blocking.IsFull = true;
        using var next = Successor(broker);

        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await AskAsync(next)).ErrorCode);
        broker.Blocking.IsFull = false;
        await Waiting.UntilAsync(async () => (await AskAsync(next)).ErrorCode == ErrorCode.None);
        Assert.Equal(7, PositionIn(await AskAsync(next)));
    }

    [Fact]
    public async Task Requests_during_loading_get_load_in_progress_and_the_load_misses_nothing()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        for (var i = 1; i <= 50; i++)
            await CommitAsync(client, i);
        broker.Handlers.Groups.Dispose();
        var work = new HeldWork();
        using var next = Successor(broker, work);

        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await AskAsync(next)).ErrorCode);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await AskAsync(next)).ErrorCode);
        work.Release();
        Assert.Equal(50, PositionIn(await AskAsync(next)));
    }

    [Fact]
    public async Task A_started_load_continues_when_no_thread_accepts_its_next_chunk()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        for (var i = 1; i <= 5; i++)
            await CommitManyAsync(client, rows: 200, i, metadataLength: 4000);
        Assert.True(broker.PartitionOf(TopicNames.ConsumerOffsets).SizeInBytes > 3 << 20, "several pieces");
        broker.Handlers.Groups.Dispose();
        var work = new HeldWork();
        using var next = Successor(broker, work);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await AskAsync(next)).ErrorCode);

        broker.Blocking.IsFull = true;
        work.Release();

        Assert.Equal(5, PositionIn(await AskAsync(next)));
    }

    [Fact]
    public async Task A_batched_coordinator_lookup_waits_at_most_one_second_for_all_loads()
    {
        await using var broker = await StartAsync(offsetsPartitions: 4);
        using var client = await broker.ConnectAsync();
        string[] groups = [.. Enumerable.Range(0, 8).Select(static i => $"group-{i}")];
        foreach (var group in groups)
            await CommitAsync(client, 1, group);
        broker.Handlers.Groups.Dispose();
        var time = new FakeTimeProvider();
        using var next = Successor(broker, new HeldWork(), time);

        var locating = next.LocateAsync(groups);
        Assert.False(locating.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));

        var (partitions, error) = await locating;
        Assert.Equal((groups.Length, ErrorCode.None), (partitions.Count, error));
        Assert.True(partitions.Distinct().Count() > 1, "all in one partition");
    }

    [Fact]
    public async Task A_stopping_coordinator_completes_all_pending_requests()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CommitAsync(client, 1);
        var asked = Enumerable.Range(0, 20).Select(_ => AskAsync(broker.Handlers.Groups)).ToList();

        broker.Handlers.Groups.Dispose();

        var responses = await Task.WhenAll(asked);
        Assert.All(responses, static response =>
            Assert.True(response.ErrorCode is ErrorCode.None or ErrorCode.NotCoordinator)
        );
        Assert.Equal(ErrorCode.NotCoordinator, (await AskAsync(broker.Handlers.Groups)).ErrorCode);
    }

    /// <summary>The first loaded chunk has a group whose tombstones are in the last chunk.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_load_overtaken_by_compaction_neither_loses_nor_resurrects_offsets(bool tombstonesGo)
    {
        await using var broker = await StartAsync(
            offsetsConfigs:
            [
                ("cleanup.policy", "compact"),
                ("segment.bytes", "16384"),
                ("delete.retention.ms", tombstonesGo ? "0" : "86400000"),
            ]
        );
        broker.Host.Cleaner.Options = new CleanerOptions { IsPaused = true };
        var partition = broker.PartitionOf(TopicNames.ConsumerOffsets);
        using var client = await broker.ConnectAsync();
        await CommitAsync(client, 3, "early");
        await CommitAsync(client, 4, "deleted");
        await CommitManyAsync(client, rows: 400, position: 1, metadataLength: 4000);
        await client.RoundTripAsync<DeleteGroupsRequest, DeleteGroupsResponse>(
            new DeleteGroupsRequest { GroupsNames = ["deleted"] },
            2
        );
        var tombstonesEnd = partition.Status.HighWatermark;
        await CommitManyAsync(client, rows: 150, position: 2, metadataLength: 4000);
        broker.Handlers.Groups.Dispose();
        var work = new HeldWork();
        using var next = Successor(broker, work);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await AskAsync(next)).ErrorCode);
        work.RunOne();

        broker.Host.Cleaner.Options = new CleanerOptions();
        await BrokerCluster.EventuallyAsync(() =>
        {
            broker.Host.Cleaner.CheckNow();
            return (tombstonesGo ? partition.CompactionProgress.Horizon : partition.CompactionProgress.End)
                >= tombstonesEnd;
        });
        work.Release();

        await Waiting.UntilAsync(async () => (await AskAsync(next)).ErrorCode == ErrorCode.None);
        Assert.Equal((2, 3), (PositionIn(await AskAsync(next)), PositionIn(await AskAsync(next, "early"))));
        Assert.Empty((await AskAsync(next, "deleted")).Topics);
    }

    [Fact]
    public async Task The_next_request_after_a_topics_deletion_finds_no_offsets()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CommitAsync(client, 7);

        await DeleteOrdersAsync(broker);

        Assert.Empty((await AskAsync(broker.Handlers.Groups)).Topics);
    }

    [Fact]
    public async Task A_coordinator_that_missed_a_topics_deletion_deletes_the_offsets_once_the_controller_confirms()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CommitAsync(client, 7);
        broker.Handlers.Groups.Dispose();
        await DeleteOrdersAsync(broker);
        broker.Cluster.Unavailable = ErrorCode.NotController;
        using var next = Successor(broker);
        await Waiting.UntilAsync(async () => (await AskAsync(next)).ErrorCode == ErrorCode.None);

        // Without a controller, the topic could also be one that this broker does not know yet.
        Assert.Equal(7, PositionIn(await AskAsync(next)));
        broker.Cluster.Unavailable = ErrorCode.None;
        await broker.RegisterAsync(2);

        await Waiting.UntilAsync(async () => await AskAsync(next) is { ErrorCode: ErrorCode.None, Topics.Count: 0 });
    }

    private static async Task DeleteOrdersAsync(TestBroker broker) =>
        await broker.Cluster.DecideAsync(
            static machine => machine.DecideDeleteTopics([new("orders", Guid.Empty)]),
            CancellationToken.None
        );

    /// <summary>A new coordinator for the same partitions, as after a restart.</summary>
    private static GroupCoordinator Successor(TestBroker broker, HeldWork? work = null, TimeProvider? time = null) =>
        TestGroups.CoordinatorOf(
            broker.Handlers with
            {
                Blocking = work is null ? broker.Blocking : work.On(broker.Blocking),
                Time = time ?? TimeProvider.System,
            }
        );

    private static async Task<TestBroker> StartAsync(
        int offsetsPartitions = 1,
        (string, string?)[]? offsetsConfigs = null
    )
    {
        var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Alter = options => options.Groups["offsets.topic.num.partitions"] = $"{offsetsPartitions}",
            }
        );
        await broker.CreateOnAsync("orders", [1]);
        using var client = await broker.ConnectAsync();
        if (offsetsConfigs is not null)
            await client.CreateTopicAsync(TopicNames.ConsumerOffsets, offsetsPartitions, offsetsConfigs);
        await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
            new FindCoordinatorRequest { CoordinatorKeys = [Group] },
            4
        );
        return broker;
    }

    private static async Task CommitAsync(RawClient client, long position, string group = Group)
    {
        var response = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new OffsetCommitRequest
            {
                GroupId = group,
                GenerationIdOrMemberEpoch = -1,
                Topics =
                [
                    new() { Name = "orders", Partitions = [new() { PartitionIndex = 0, CommittedOffset = position }] },
                ],
            },
            8
        );
        Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].ErrorCode);
    }

    /// <summary>Commits the same offset again and again, in one request.</summary>
    private static async Task CommitManyAsync(RawClient client, int rows, long position, int metadataLength = 0)
    {
        var row = new OffsetCommitRequest.Partition
        {
            PartitionIndex = 0,
            CommittedOffset = position,
            CommittedMetadata = new string('m', metadataLength),
        };
        var response = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new OffsetCommitRequest
            {
                GroupId = Group,
                GenerationIdOrMemberEpoch = -1,
                Topics = [new() { Name = "orders", Partitions = [.. Enumerable.Repeat(row, rows)] }],
            },
            8
        );
        Assert.All(response.Topics[0].Partitions, static answered => Assert.Equal(ErrorCode.None, answered.ErrorCode));
    }

    private static long PositionIn(OffsetFetchResponse.Group group)
    {
        Assert.Equal(ErrorCode.None, group.ErrorCode);
        return group.Topics[0].Partitions[0].CommittedOffset;
    }

    private static Task<OffsetFetchResponse.Group> AskAsync(GroupCoordinator coordinator, string group = Group)
    {
        var call = new FetchCall(group);
        coordinator.Post(group, call);
        return call.Task;
    }

    /// <summary>Queues blocking work until the test runs it.</summary>
    private sealed class HeldWork : Server.Cluster.IBlockingThreads
    {
        private readonly List<IThreadPoolWorkItem> _held = [];
        private Server.Cluster.IBlockingThreads? _threads;
        private bool _isHolding = true;

        internal HeldWork On(Server.Cluster.IBlockingThreads threads)
        {
            _threads = threads;
            return this;
        }

        public bool TryRun(IThreadPoolWorkItem work)
        {
            lock (_held)
            {
                if (!_isHolding)
                    return _threads!.TryRun(work); // set by On()
                _held.Add(work);
                return true;
            }
        }

        /// <summary>Runs one work item on the calling thread.</summary>
        internal void RunOne()
        {
            var work = Assert.Single(_held);
            _held.Clear();
            work.Execute();
        }

        /// <summary>Runs all held work to completion on the calling thread.</summary>
        internal void Release()
        {
            lock (_held)
                _isHolding = false;
            foreach (var work in _held)
                work.Execute();
        }
    }
}
