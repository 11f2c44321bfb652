namespace RaftLog.Client.Tests.Producing;

public class DeliveryTests
{
    private static readonly RecordMetadata Written = new("orders", 1, 42);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_mock_can_return_a_completed_delivery_or_the_default_value()
    {
        Assert.True(new Delivery(Written).IsCompleted);
        Assert.Equal(Written, await new Delivery(Written));
        Assert.Equal(default, await default(Delivery));
        Assert.Equal(default, await default(Delivery).AsTask(Ct));
    }

    [Fact]
    public async Task A_delivery_completes_or_fails_with_its_task()
    {
        var source = new TaskCompletionSource<RecordMetadata>();
        var (pending, failed) = (
            new Delivery(source.Task),
            new Delivery(Task.FromException<RecordMetadata>(new TimeoutException()))
        );
        var awaiting = AwaitAsync(pending);

        Assert.False(pending.IsCompleted);
        source.SetResult(Written);

        Assert.Equal((Written, Written), (await awaiting, await pending.AsTask(Ct)));
        await Assert.ThrowsAsync<TimeoutException>(() => AwaitAsync(failed));
        await Assert.ThrowsAsync<TimeoutException>(() => failed.AsTask(Ct));

        static async Task<RecordMetadata> AwaitAsync(Delivery delivery) => await delivery;
    }
}
