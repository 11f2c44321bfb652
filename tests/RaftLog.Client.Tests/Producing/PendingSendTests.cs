using System.Runtime.CompilerServices;
using RaftLog.Client.Producing;

namespace RaftLog.Client.Tests.Producing;

public class PendingSendTests
{
    [Fact]
    public void A_result_that_nobody_takes_is_not_kept_by_the_token()
    {
        using var application = new CancellationTokenSource();
        var sent = SendAndForget(application.Token);

        GC.Collect();

        Assert.False(sent.TryGetTarget(out _));
        Assert.False(application.IsCancellationRequested);
    }

    [Fact]
    public async Task A_result_that_was_taken_makes_room_for_the_next_caller()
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
    public async Task A_wait_that_was_cancelled_leaves_the_record_to_its_batch()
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
