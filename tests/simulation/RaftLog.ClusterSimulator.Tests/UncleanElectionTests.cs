using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// ADR 0013, end to end: a partition on brokers 1, 7 and 8 loses the last two, while the metadata group on 1, 2 and 3
/// stays available.
/// </summary>
[Slow(SlowBecause.RealTime)]
public sealed class UncleanElectionTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static long _lastProducerId;

    [Fact]
    public async Task A_partition_resumes_from_the_survivor_and_rebuilds_its_replicas_on_empty_brokers()
    {
        await using var cluster = await WithRecordsAsync(5);
        await LoseAsync(cluster, 7, 8);

        await ElectSuccessfullyAsync(cluster);

        Assert.Equal(5, await ProduceAsync(cluster, records: 2));
        Assert.True(cluster.Log.HasMessage("orders-0 has lost its majority and continues from broker 1's replica"));
        Assert.True(
            cluster.Log.HasMessage(
                "orders-0 has permanently lost its majority and continues from this broker's replica alone"
            )
        );
        Assert.Equal(ErrorCode.ElectionNotNeeded, (await ElectAsync(cluster)).Error);
        cluster.Wipe(7);
        cluster.Wipe(8);
        await cluster.StartAllAsync(7, 8);
        await WholeAsync(cluster, records: 7);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_partition_whose_only_replica_is_lost_restarts_empty_when_it_is_named(bool isReplaced)
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await cluster.StartAsync(7);
        await cluster.CreateAsync(Orders.Topic, 7);
        await ProduceAsync(cluster, records: 5);
        await LoseAsync(cluster, 7);
        cluster.Wipe(7);
        if (isReplaced)
            await cluster.StartAsync(7);
        else
            await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(7)));

        await BrokerCluster.EventuallyAsync(async () => (await ElectAsync(cluster)).Error == ErrorCode.None);

        Assert.Equal(0, await ProduceAsync(cluster, records: 2));
    }

    [Fact]
    public async Task An_election_waits_for_a_broker_that_is_replaying_its_wal()
    {
        using var disk = new HangingDisk();
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 7 ? disk.Disk : null };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.StartAllAsync(7, 8);
        await cluster.CreateAsync(Orders.Topic, 1, 7, 8);
        await ProduceAsync(cluster, records: 5);
        await LoseAsync(cluster, 7, 8);
        using var resumeBeforeStop = disk;

        // The replay of this corrupt WAL marks the replicas as suspect.
        using (var wal = disk.Disk.Open(WriteAheadLog.Path, DiskOpenMode.CreateNew))
            wal.Write(new byte[8192], 0);
        disk.Hang(StateJournal.Path);

        var started = Task.Run(() => cluster.StartAsync(7), TestContext.Current.CancellationToken);
        await BrokerCluster.EventuallyAsync(() => disk.IsBlocking);
        var (error, message) = await ElectAsync(cluster);

        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, error);
        Assert.Contains("have not reported their log positions", message, StringComparison.Ordinal);
        disk.Resume();
        await started;
    }

    [Fact]
    public async Task Returning_old_replicas_give_up_their_logs_and_are_refilled()
    {
        await using var cluster = await WithRecordsAsync(5);
        await LoseAsync(cluster, 7, 8);
        await ElectSuccessfullyAsync(cluster);
        Assert.Equal(5, await ProduceAsync(cluster, records: 2));

        await cluster.StartAllAsync(7, 8);

        await WholeAsync(cluster, records: 7);
        Assert.All([7, 8], id => Assert.Single(cluster.DiskOf(id).ListDirectories(DataDirectory.QuarantineDirectory)));
    }

    [Fact]
    public async Task An_old_disk_of_the_survivor_does_not_start_the_partition_over()
    {
        await using var cluster = await WithRecordsAsync(5);
        await cluster.KillAsync(1);
        var old = Copy(cluster.DiskOf(1));
        await cluster.StartAsync(1);
        await LoseAsync(cluster, 7, 8);
        await ElectSuccessfullyAsync(cluster);
        Assert.Equal(5, await ProduceAsync(cluster, records: 2));
        await cluster.StartAllAsync(7, 8);
        await WholeAsync(cluster, records: 7);

        await cluster.KillAsync(1);
        cluster.Wipe(1, with: old);
        await cluster.StartAsync(1);

        await WholeAsync(cluster, records: 7);
        Assert.Single(cluster.DiskOf(1).ListDirectories(DataDirectory.QuarantineDirectory));
    }

    [Fact]
    public async Task Old_disks_serve_nothing_while_the_survivor_is_away()
    {
        await using var cluster = await WithRecordsAsync(5);
        await LoseAsync(cluster, 7, 8);
        await ElectSuccessfullyAsync(cluster);
        Assert.Equal(5, await ProduceAsync(cluster, records: 2));
        await cluster.KillAsync(1);

        await cluster.StartAllAsync(7, 8);

        await BrokerCluster.EventuallyAsync(() =>
            new[] { 7, 8 }.All(id => cluster[id].Node.Host.TryGet(Orders, out var replica) && replica.IsRefilling)
        );
        var ready = await HealthTests.GetAsync(cluster[7], "/readyz?verbose");
        Assert.Contains(
            "[!] storage: recovering, may lack records until resynchronized by a leader: orders-0\n",
            ready.Text,
            StringComparison.Ordinal
        );
        Assert.Equal("1", await HealthTests.GaugeAsync(cluster[7], "raftlog_partitions_refilling"));
        Assert.Equal(1, cluster.Image(2).TopicsByName["orders"].Partitions[0].Leader.Value);
        await cluster.StartAsync(1);
        await WholeAsync(cluster, records: 7);
    }

    [Fact]
    public async Task An_unclean_election_of_all_partitions_skips_those_with_a_majority()
    {
        await using var cluster = await WithRecordsAsync(1);
        await cluster[2]
            .Member.Metadata.CreateInternalTopicAsync("__consumer_offsets", TestContext.Current.CancellationToken);
        await MoveAsync(cluster, new TopicPartition("__consumer_offsets", 4), 2, 7, 8);
        await LoseAsync(cluster, 7, 8);

        var response = await AskAsync(
            cluster,
            new()
            {
                ElectionType = 1,
                TopicPartitions = null,
                TimeoutMs = 20_000,
            }
        );

        var rows = response.ReplicaElectionResults.SelectMany(static t =>
            t.PartitionResult.Select(row => (t.Topic, row.PartitionId, row.ErrorCode))
        );
        Assert.Contains(("orders", 0, ErrorCode.None), rows);
        Assert.Contains(("__consumer_offsets", 4, ErrorCode.None), rows);
        var image = cluster.Image(await cluster.ControllerAsync());
        Assert.All(image.TopicsByName.Values.SelectMany(static topic => topic.Partitions), static p =>
            Assert.Equal(p.Assignment.Count(static r => r.Node.Value >= 7) >= 2, p.Survivor is not null)
        );
    }

    [Fact]
    public async Task A_broker_of_an_older_release_is_named_in_the_response()
    {
        await using var cluster = new BrokerCluster(3) { FormatLevelMax = ClusterFeatures.UncleanElectionLevel - 1 };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.CreateAsync(Orders.Topic, 1, 3);
        Assert.Equal(ErrorCode.ElectionNotNeeded, (await ElectAsync(cluster)).Error);
        await LoseAsync(cluster, 3);

        var (error, message) = await ElectAsync(cluster);

        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, error);
        Assert.Contains("First upgrade or unregister these brokers: ", message, StringComparison.Ordinal);
    }

    private static async Task<BrokerCluster> WithRecordsAsync(int count)
    {
        var cluster = new BrokerCluster(3) { FormatLevelMax = ClusterFeatures.UncleanElectionLevel };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.StartAllAsync(7, 8);
        await cluster.CreateAsync(Orders.Topic, 1, 7, 8);
        Assert.Equal(0, await ProduceAsync(cluster, count));

        // The other two replicas can commit without the future survivor, so wait until it has caught up.
        await BrokerCluster.EventuallyAsync(() =>
            cluster[1].Node.Host.TryGet(Orders, out var replica) && replica.Status.HighWatermark.Value == count
        );
        return cluster;
    }

    private static async Task MoveAsync(BrokerCluster cluster, TopicPartition name, params int[] brokers)
    {
        var moved = await cluster.DecideAsync(m =>
            m.DecideReassign([new(name.Topic, name.Partition, [.. brokers])], true)
        );
        Assert.Equal(ErrorCode.None, moved[0].Error);
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Image(2).TopicsByName[name.Topic].Partitions[name.Partition] is { HasTarget: false } partition
            && partition.Assignment.Select(static r => r.Node.Value).SequenceEqual(brokers)
        );
    }

    /// <summary>Kills brokers, and waits until the controller has noticed.</summary>
    private static async Task LoseAsync(BrokerCluster cluster, params int[] brokers)
    {
        foreach (var id in brokers)
            await cluster.KillAsync(id);
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Brokers.All(b => brokers.All(id => b.Member.Metadata.Image.Brokers[id].IsFenced))
        );
    }

    private static async Task ElectSuccessfullyAsync(BrokerCluster cluster)
    {
        var (error, message) = await ElectAsync(cluster);
        Assert.Equal(ErrorCode.None, error);
        Assert.Matches(@"^Records starting at offset \d+ may be lost\.", message);
    }

    private static async Task<(ErrorCode Error, string? Message)> ElectAsync(BrokerCluster cluster)
    {
        var request = AdminRequests.Elect(1, "orders", 0);
        request.TimeoutMs = 20_000;
        var row = Assert.Single(
            Assert.Single((await AskAsync(cluster, request)).ReplicaElectionResults).PartitionResult
        );
        return (row.ErrorCode, row.ErrorMessage);
    }

    private static async Task<ElectLeadersResponse> AskAsync(BrokerCluster cluster, ElectLeadersRequest request)
    {
        using var client = await RawClient.ConnectAsync(cluster[2].KafkaEndpoints[0]);
        return await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
    }

    /// <summary>
    /// Produces to the current leader as a new idempotent producer, so a retried batch is written once. Returns the
    /// first offset.
    /// </summary>
    private static async Task<long> ProduceAsync(BrokerCluster cluster, int records)
    {
        var producer = new RecordBatchOptions
        {
            ProducerId = Interlocked.Increment(ref _lastProducerId),
            ProducerEpoch = 0,
            BaseSequence = 0,
        };
        var batch = Batches.Of(producer, [.. Enumerable.Range(0, records).Select(static i => $"v{i}")]);
        ProduceResponse.PartitionProduceResponse response = new();
        await BrokerCluster.EventuallyAsync(async () =>
        {
            var leader = cluster.Brokers.FirstOrDefault(static broker =>
                broker.Node.Host.TryGet(Orders, out var replica) && replica.Status.IsLeader
            );
            if (leader is null)
                return false;
            using var client = await RawClient.ConnectAsync(leader.KafkaEndpoints[0]);
            response = await client.ProduceAsync(Orders.Topic, batch);
            return response.ErrorCode != ErrorCode.NotLeaderOrFollower;
        });
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.BaseOffset;
    }

    private static async Task WholeAsync(BrokerCluster cluster, int records)
    {
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Image(2).TopicsByName["orders"].Partitions[0] is { HasTarget: false, State.InSync.Length: 3 }
        );
        await BrokerCluster.EventuallyAsync(() =>
            new[] { 1, 7, 8 }.All(id =>
                cluster[id].Node.Host.TryGet(Orders, out var replica)
                && replica.Status.HighWatermark.Value == records
                && !replica.IsRefilling
            )
        );
    }

    private static MemoryDisk Copy(MemoryDisk disk)
    {
        var copy = new MemoryDisk();
        CopyFolder("");
        return copy;

        void CopyFolder(string folder)
        {
            if (folder.Length > 0)
                copy.CreateDirectory(folder);
            foreach (var path in disk.ListFiles(folder).Select(name => PathOf(folder, name)))
            {
                using var from = disk.Open(path, DiskOpenMode.Read);
                var bytes = new byte[from.Length];
                from.Read(bytes, 0);
                using var to = copy.Open(path, DiskOpenMode.CreateNew);
                to.Write(bytes, 0);
            }

            foreach (var name in disk.ListDirectories(folder))
                CopyFolder(PathOf(folder, name));
        }

        static string PathOf(string folder, string name) => folder.Length > 0 ? $"{folder}/{name}" : name;
    }
}
