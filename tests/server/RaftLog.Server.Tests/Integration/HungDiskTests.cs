using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.PeerProtocol;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Node;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>
/// A cluster in which a disk stops completing writes. These tests need real threads: they show that the threads which
/// the disk blocks hold up no others.
/// </summary>
[Slow(SlowBecause.RealTime)]
public sealed class HungDiskTests
{
    [Fact]
    public async Task The_broker_reports_the_disk_hands_over_the_controller_role_and_keeps_responding()
    {
        HangingDisk[] disks = [new(), new(), new()];
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => disks[id - 1].Disk };
        await cluster.StartAllAsync(1, 2, 3);
        var id = await cluster.ControllerAsync();
        var (hung, other) = (cluster[id], cluster[(id % 3) + 1]);
        await cluster.CreateAsync("single", id);
        using var producer = await RawClient.ConnectAsync(hung.KafkaEndpoints[0]);
        using var disk = disks[id - 1];

        disk.Hang();
        var produce = Batches.Produce("single", 0, Batches.Of("waits for the disk"));
        produce.TimeoutMs = int.MaxValue;
        await producer.SendAsync(produce, 9);
        await BrokerCluster.EventuallyAsync(() => other.Node.Host.Disk.StateOf(new(id)) == DiskState.Failed);
        await BrokerCluster.EventuallyAsync(() =>
            other.Member.Metadata.Controller is { IsNone: false } now && now.Value != id
        );

        var ready = await AdminEndpoint.GetAsync(hung, "/readyz?verbose");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.Status);
        Assert.Contains("[-] diskLatency: a write has waited ", ready.Text, StringComparison.Ordinal);
        Assert.Matches(@"raftlog_disk_failed\{.*\} 1", (await AdminEndpoint.GetAsync(hung, "/metrics")).Text);
        Assert.Contains(
            $"the disk of broker {id} is slow or hung",
            (await AdminEndpoint.GetAsync(other, "/restartz")).Text,
            StringComparison.Ordinal
        );
        await BrokerCluster.EventuallyAsync(async () =>
            (await AdminEndpoint.GetAsync(hung, "/api/v1/overview")).Text.Contains(
                "has failed, so its metadata may be stale",
                StringComparison.Ordinal
            )
        );
        Assert.True(cluster.Log.HasMessage("Disk is slow or hung"));
        await producer.AssertClosedAsync();
        using var client = await RawClient.ConnectAsync(hung.KafkaEndpoints[0]);
        var created = await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
            new()
            {
                TimeoutMs = 20_000,
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        NumPartitions = 3,
                        ReplicationFactor = 3,
                    },
                ],
            },
            7
        );
        Assert.Equal(ErrorCode.None, created.Topics.Single().ErrorCode);

        using var askingForMetadata = await RawClient.ConnectAsync(hung.KafkaEndpoints[0]);
        await BrokerCluster.EventuallyAsync(async () =>
        {
            try
            {
                await askingForMetadata.SendAsync(new MetadataRequest { Topics = [] }, 9, expectsAnswer: false);
                return await askingForMetadata.ReadFrameAsync() is null;
            }
            catch (IOException)
            {
                return true;
            }
        });

        disk.Resume();
        await cluster.EverywhereAsync("orders", static partition => partition.State.InSync.Length == 3);
        await BrokerCluster.EventuallyAsync(async () =>
            (await AdminEndpoint.GetAsync(hung, "/readyz")).Status == HttpStatusCode.OK
        );
    }

    [Fact]
    public async Task The_handshake_of_a_restarted_peer_completes_once_the_disk_has_failed()
    {
        using var disk = new HangingDisk();
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 1 ? disk.Disk : null };
        await cluster.StartAllAsync(1, 2, 3);
        var generations = new RollbackDetector(
            DirectoryGeneration.Load(disk.Disk),
            "",
            TimeProvider.System,
            NullLogger.Instance
        );
        await generations.StartAsync(cluster[1].Node.Host);
        using var resumeBeforeStop = disk;

        disk.Hang();
        var recorded = generations.RecordPeerGenerationAsync(
            cluster[2].Node.Identity with
            {
                Incarnation = Guid.NewGuid(),
            },
            1000
        );

        await recorded.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken);
        Assert.True(cluster[1].Node.Host.Disk.IsFailed);
    }
}
