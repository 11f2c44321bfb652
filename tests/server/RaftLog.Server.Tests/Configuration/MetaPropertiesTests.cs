using System.Text;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Configuration.DropIn;
using RaftLog.Storage.Disks;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>The files that Kafka's tools read in the data directory.</summary>
public sealed class MetaPropertiesTests
{
    [Fact]
    public async Task A_broker_writes_its_identity_to_its_data_directory()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        await BrokerCluster.EventuallyAsync(() => cluster.Image(1).Brokers.Count == 3);

        var text = Read(cluster.DiskOf(2));

        Assert.Contains("\nversion=1\n", text, StringComparison.Ordinal);
        Assert.Contains("\nnode.id=2\n", text, StringComparison.Ordinal);
        Assert.Contains($"\ncluster.id={cluster[1].Member.Metadata.ClusterId}\n", text, StringComparison.Ordinal);
        Assert.Contains(
            $"\ndirectory.id={cluster.Image(1).Brokers[2].NodeUuid.ToKafkaString()}\n",
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Java_reads_paths_and_addresses_back_as_they_are()
    {
        var text = Encoding.ASCII.GetString(
            MetaProperties.Write(
                new NodeId(1),
                Guid.Empty,
                "c",
                "/srv/é\\data",
                new BrokerEndpoint("external", "::1", 9092, "PLAINTEXT")
            )
        );

        Assert.Contains("\nmetadata.log.dir=/srv/\\u00e9\\\\data\n", text, StringComparison.Ordinal);
        Assert.Contains("\nlisteners=CONTROLLER://[::1]:9092\n", text, StringComparison.Ordinal);
    }

    private static string Read(MemoryDisk disk)
    {
        using var file = disk.Open(MetaProperties.FileName, DiskOpenMode.Read);
        var bytes = new byte[file.Length];
        return Encoding.ASCII.GetString(bytes.AsSpan(0, file.Read(bytes, 0)));
    }
}
