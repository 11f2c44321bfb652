using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.CoordinatorRuntime.Transactions;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// An unclean election while a starting broker is blocked in a disk call, which the cluster simulator's only thread
/// cannot be.
/// </summary>
[Slow(SlowBecause.RealTime)]
public sealed class BlockedStartupTests
{
    [Fact]
    public async Task An_unclean_election_waits_for_a_broker_that_is_opening_its_replicas()
    {
        var disk = new SimulatedDisk(7);
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 7 ? disk : null };
        await LoseMajorityAsync(cluster);
        var opening = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var resume = new ManualResetEventSlim();
        disk.Inject(new SimulatedFault(DiskOperation.Open, "orders-0.") { IsArmed = Stall });
        var starting = Task.Run(() => cluster.StartAsync(7), TestContext.Current.CancellationToken);
        await opening.Task.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken);

        var (_, message) = await ElectAsync(cluster);
        resume.Set();
        await starting;
        disk.HealFaults();

        Assert.StartsWith("Brokers 7 are alive but have not reported", message, StringComparison.Ordinal);
        await ProduceAsync(cluster);

        bool Stall()
        {
            opening.TrySetResult();
            resume.Wait(BrokerCluster.WaitTimeout, CancellationToken.None);
            return false;
        }
    }

    [Fact]
    public async Task An_election_waits_for_a_broker_that_is_replaying_its_wal()
    {
        using var disk = new HangingDisk();
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 7 ? disk.Disk : null };
        await LoseMajorityAsync(cluster);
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

    /// <summary>Creates <c>orders</c> on brokers 1, 7 and 8, and kills the last two.</summary>
    private static async Task LoseMajorityAsync(BrokerCluster cluster)
    {
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.StartAllAsync(7, 8);
        await cluster.CreateAsync("orders", 1, 7, 8);
        await ProduceAsync(cluster);
        await cluster.KillAsync(7);
        await cluster.KillAsync(8);
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Brokers.All(static broker =>
                broker.Member.Metadata.Image.Brokers is var all && all[7].IsFenced && all[8].IsFenced
            )
        );
    }

    private static async Task ProduceAsync(BrokerCluster cluster) =>
        Assert.Equal(
            ErrorCode.None,
            await new TransactionCluster(cluster).ErrorAsync<ProduceResponse>(
                Batches.Produce("orders", 0, Batches.Of("a")),
                9
            )
        );

    private static async Task<(ErrorCode Error, string? Message)> ElectAsync(BrokerCluster cluster)
    {
        var request = AdminRequests.Elect(1, "orders", 0);
        request.TimeoutMs = 20_000;
        using var client = await RawClient.ConnectAsync(cluster[2].KafkaEndpoints[0]);
        var response = await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
        var row = Assert.Single(Assert.Single(response.ReplicaElectionResults).PartitionResult);
        return (row.ErrorCode, row.ErrorMessage);
    }
}
