using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Every deletion of records is logged once, with its offsets and its reason.</summary>
public sealed class DeletionLogTests : IDisposable
{
    private readonly RecordingLogs _logs = new();

    [Theory]
    [InlineData(1000, -1, "0 to 2 of orders-0: they are older than retention.ms=1000")]
    [InlineData(-1, 0, "0 to 1 of orders-0: the partition exceeds retention.bytes=0")]
    public void Retention_names_its_config(long retentionMs, long retentionBytes, string expected)
    {
        using var cluster = WithThreeSegments(new() { RetentionMs = retentionMs, RetentionBytes = retentionBytes });

        Task[] checks =
        [
            cluster[1].Partition().EnforceRetentionAsync(),
            cluster[1].Partition().EnforceRetentionAsync(),
        ];
        cluster.RunUntil(() => checks.All(static check => check.IsCompleted), 1000, "two retention checks");

        Assert.Equal($"Deleting offsets {expected}", Deletion());
    }

    [Fact]
    public void A_trim_names_its_requester()
    {
        using var cluster = WithThreeSegments(new());

        cluster.Await(cluster[1].Partition().TrimAsync(new Offset(2), "DeleteRecords, requested by alice"));

        Assert.Equal("Deleting offsets 0 to 1 of orders-0: DeleteRecords, requested by alice", Deletion());
    }

    public void Dispose() => _logs.Dispose();

    private string Deletion() => Assert.Single(_logs.Lines, static line => line.Event == 2026).Text;

    private ReplicationTestCluster WithThreeSegments(PartitionSettings settings)
    {
        var cluster = new ReplicationTestCluster(nodes: 1);
        cluster[1].Kill();
        cluster[1].Loggers = _logs;
        cluster[1].Start();
        cluster.Open(0, settings with { SegmentBytes = 8192 });
        cluster.RunUntil(() => cluster[1].Partition().Status.CanServe, 3000, "a leader");
        for (var i = 0; i < 3; i++)
            cluster.Produce(valueBytes: 6000);
        return cluster;
    }
}
