namespace RaftLog.Client.Tests.Consuming;

/// <summary>A background task that stops when the test ends.</summary>
internal sealed class Background : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(
        TestContext.Current.CancellationToken
    );
    private readonly Task _work;

    internal Background(params Func<CancellationToken, Task>[] work) =>
        _work = Task.WhenAll(work.Select(w => Task.Run(() => w(_end.Token))));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work;
        _end.Dispose();
    }
}
