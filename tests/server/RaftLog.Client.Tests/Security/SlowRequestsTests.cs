using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Tests.Security;

public class SlowRequestsTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly SlowRequests<Result> _requests = new();
    private readonly TaskCompletionSource _kdc = new();

    [Fact]
    public async Task The_next_caller_of_a_service_gets_the_result_of_an_abandoned_request()
    {
        var late = await AbandonAsync("a");

        var other = RunAsync("b", new());
        var (first, second) = (RunAsync("a", new()), RunAsync("a", new()));
        Assert.False(other.IsCompleted);
        _kdc.SetResult();

        Assert.Same(late, await first);
        Assert.DoesNotContain(late, await Task.WhenAll(other, second));
    }

    [Fact]
    public async Task An_old_result_is_disposed()
    {
        var late = await AbandonAsync("a");
        _kdc.SetResult();
        await RunAsync("b", new());

        _clock.Advance(TimeSpan.FromMinutes(1));

        Assert.NotSame(late, await RunAsync("a", new()));
        Assert.True(late.IsDisposed);
    }

    private Task<Result> RunAsync(string service, Result result) =>
        _requests.RunAsync(service, () => result, _clock, TestContext.Current.CancellationToken);

    private async Task<Result> AbandonAsync(string service)
    {
        var result = new Result();
        var request = _requests.RunAsync(service, Block, _clock, new CancellationToken(canceled: true));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
        return result;

        Result Block()
        {
            _kdc.Task.Wait();
            return result;
        }
    }

    private sealed class Result : IDisposable
    {
        internal bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }
}
