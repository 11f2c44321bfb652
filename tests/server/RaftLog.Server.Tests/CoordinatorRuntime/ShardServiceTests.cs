using RaftLog.Server.CoordinatorRuntime;

namespace RaftLog.Server.Tests.CoordinatorRuntime;

/// <summary>
/// Before directing clients to a coordinator, the broker waits until the coordinator is serving or is no longer meant
/// to serve.
/// </summary>
public sealed class ShardServiceTests : IDisposable
{
    private readonly ShardHarness _bench = new();

    [Fact]
    public void A_coordinator_that_is_elected_is_waited_for_until_its_first_entry_is_committed()
    {
        _bench.BecomeLeader();

        var service = _bench.Shard.WaitForLoadAsync();
        Assert.False(service.IsCompleted);
        _bench.FlushAll();

        Assert.True(service.IsCompletedSuccessfully);
        Assert.Equal(ShardState.Active, _bench.Shard.State);
        Assert.True(_bench.Shard.WaitForLoadAsync().IsCompleted);
    }

    [Fact]
    public void A_broker_that_is_stopping_or_not_leading_is_not_waited_for()
    {
        Assert.False(_bench.Partition.Status.IsLeader);
        Assert.True(_bench.Shard.WaitForLoadAsync().IsCompleted);

        _bench.BecomeLeader();
        var service = _bench.Shard.WaitForLoadAsync();
        Assert.False(service.IsCompleted);
        _bench.Shard.Detach();
        Assert.True(service.IsCompleted);
    }

    public void Dispose() => _bench.Dispose();
}
