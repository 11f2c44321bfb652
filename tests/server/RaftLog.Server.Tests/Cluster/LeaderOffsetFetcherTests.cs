using RaftLog.Primitives;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>Fetching the high watermarks of partitions led by other brokers.</summary>
public sealed class LeaderOffsetFetcherTests
{
    [Fact]
    public async Task A_leader_timeout_affects_only_the_partitions_of_that_leader()
    {
        await using var broker = await TestBroker.StartAsync();
        var cluster = new TestClusterMetadata();
        foreach (var id in (int[])[2, 3])
            cluster.Register(id);
        cluster.CreateOn("t", [2], [3]);
        for (var partition = 0; partition < 2; partition++)
            cluster.Report("t", partition, leader: partition + 2, epoch: 1);
        using var timeout = new CancellationTokenSource();
        var calls = new FakePeerCalls(
            (to, _, _) =>
            {
                if (to.Value != 2)
                    return Task.FromResult<ReadOnlyMemory<byte>>(new byte[] { 0, 0, 0, 0, 0, 0, 0, 7 });
                timeout.Cancel();
                return new TaskCompletionSource<ReadOnlyMemory<byte>>().Task;
            }
        );

        var ends = await new LeaderOffsetFetcher(cluster, broker.Partitions, calls).FindAsync(
            [new("t", 0), new("t", 1)],
            timeout.Token
        );

        Assert.Equal(2, calls.Count);
        Assert.Equal([new KeyValuePair<TopicPartition, long>(new("t", 1), 7)], ends);
    }
}
