namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>Wakes waiters so that they recheck their conditions.</summary>
internal sealed class ConditionSignal
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private TaskCompletionSource _next = New();

    internal void Beat() => Interlocked.Exchange(ref _next, New()).TrySetResult();

    /// <summary>Completes when the condition holds. It is checked after every signal.</summary>
    internal async Task UntilAsync(Func<bool> condition, string what)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(WaitTimeout);
        while (true)
        {
            var next = Volatile.Read(ref _next).Task;
            if (condition())
                return;
            try
            {
                await next.WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"waited in vain: {what}");
            }
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
