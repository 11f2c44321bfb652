using System.Runtime.CompilerServices;
using RaftLog.Client.Producing;

namespace RaftLog.Client.Tests.Producing;

public class PendingSendTests
{
    [Fact]
    public void The_cancellation_token_does_not_keep_an_unawaited_send_alive()
    {
        using var application = new CancellationTokenSource();
        var sent = SendAndForget(application.Token);

        GC.Collect();

        Assert.False(sent.TryGetTarget(out _));
        Assert.False(application.IsCancellationRequested);
    }

    [Fact]
    public async Task A_pending_send_is_reused_after_its_result_is_consumed()
    {
        using var application = new CancellationTokenSource();
        var sends = new PendingSends(lingers: false);
        var send = sends.Rent();
        var result = send.WaitAsync(application.Token);
        send.Execute();
        await result;

        Assert.Same(send, sends.Rent());
    }

    [Fact]
    public async Task Cancelling_the_wait_leaves_the_record_in_its_batch()
    {
        using var caller = new CancellationTokenSource();
        var sends = new PendingSends(lingers: false);
        var send = sends.Rent();
        var result = send.WaitAsync(caller.Token);
        await caller.CancelAsync();

        await Assert.ThrowsAsync<TaskCanceledException>(async () => await result);
        send.Execute();
        Assert.NotSame(send, sends.Rent());
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference<PendingSend> SendAndForget(CancellationToken ct)
    {
        var send = new PendingSends(lingers: false).Rent();
        var result = send.WaitAsync(ct);
        Assert.False(result.IsCompleted);
        send.Execute();
        return new WeakReference<PendingSend>(send);
    }
}
