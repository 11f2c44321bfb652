using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Tests.Cluster;

public sealed class ThreadCountsTests
{
    [Theory]
    [InlineData(1, null, 2, 4, 1, 4, 1)]
    [InlineData(2, null, 2, 8, 1, 4, 1)]
    [InlineData(8, null, 8, 32, 4, 16, 2)]
    [InlineData(32, null, 32, 64, 16, 64, 8)]
    [InlineData(256, null, 64, 64, 32, 64, 8)]
    [InlineData(32, 128, 32, 8, 4, 4, 1)]
    public void The_defaults_follow_the_CPUs_and_the_memory_budget(
        int cpus,
        int? memoryMiB,
        int socket,
        int flush,
        int commit,
        int read,
        int connections
    ) =>
        Assert.Equal(
            new ThreadCounts(socket, flush, commit, read, connections),
            ThreadCounts.Of(new BrokerOptions(), cpus, (long?)memoryMiB << 20)
        );

    [Fact]
    public void Configured_counts_replace_the_defaults()
    {
        var options = new BrokerOptions
        {
            Network = { Threads = 3 },
            Storage = { FlushThreads = 100, ReadThreads = 2 },
            Cluster = { ReplicationConnections = 5 },
        };

        Assert.Equal(new ThreadCounts(4, 100, 1, 2, 5), ThreadCounts.Of(options, cpus: 2, memoryBytes: 128 << 20));
    }
}
