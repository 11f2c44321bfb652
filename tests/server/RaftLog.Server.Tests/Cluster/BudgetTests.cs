using RaftLog.Net;
using RaftLog.Replication;
using RaftLog.Server.Cluster.Limits;

namespace RaftLog.Server.Tests.Cluster;

public sealed class BudgetTests
{
    [Theory]
    [InlineData(1024)]
    [InlineData(20_000)]
    [InlineData(FileBudget.LimitMax)]
    public void The_descriptor_pools_fit_within_the_limit(int limit)
    {
        var files = new FileBudget(limit);

        Assert.InRange(
            files.SegmentFiles + files.ClientConnections + files.AdminConnections + (2 * files.PeerConnections),
            limit / 2,
            limit - 96
        );
    }

    [Fact]
    public void Without_a_memory_budget_no_bound_changes()
    {
        var none = new MemoryBudget(null);
        var replication = new ReplicationOptions();

        Assert.Equal(new ConnectionLimits(), none.Apply(new ConnectionLimits()));
        Assert.Equal(new FetchOptions(), none.Apply(new FetchOptions()));
        Assert.Equal(replication, none.Apply(replication));
        Assert.Equal((new SocketBuffers(), int.MaxValue), (none.Sockets, none.Connections));
    }

    [Fact]
    public void A_memory_budget_lowers_configured_values_and_never_raises_them()
    {
        var options = new MemoryBudget(256 << 20).Apply(
            new ConnectionLimits { RequestBytesMax = 1000, RequestMemoryBytesMax = 1 << 30 }
        );

        Assert.Equal((1000, 16 << 20), (options.RequestBytesMax, options.RequestMemoryBytesMax));
    }

    [Fact]
    public void Busy_TLS_connections_of_100_KiB_each_fit_within_a_third_of_the_budget() =>
        Assert.InRange(new MemoryBudget(1 << 30, UsesTls: true).Connections, 1000, (1 << 30) / 3 / (100 << 10));
}
