namespace RaftLog.Client.Tests.Producing;

public sealed class MemoryBudgetTests
{
    [Fact]
    public async Task A_cancelled_waiter_does_not_block_requests_that_fit()
    {
        var budget = new MemoryBudget(100);
        using var cancellation = new CancellationTokenSource();
        Assert.True(budget.TryTake(60));
        var large = budget.TakeAsync(50, cancellation.Token).AsTask();
        var small = budget.TakeAsync(10, TestContext.Current.CancellationToken).AsTask();

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        Assert.Equal(70, budget.HeldBytes);
        await small;
    }
}
