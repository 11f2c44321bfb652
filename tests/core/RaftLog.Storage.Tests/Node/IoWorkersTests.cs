using System.Collections.Concurrent;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Node;

public sealed class IoWorkersTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_full_queue_rejects_jobs_and_accepted_jobs_run_before_shutdown()
    {
        using var entered = new ManualResetEvent(initialState: false);
        using var release = new ManualResetEvent(initialState: false);
        var runs = 0;
        var workers = new IoWorkers(threads: 1, queueMax: 2);
        Assert.True(
            workers.TryRun(
                new DelegateIoJob(() =>
                {
                    entered.Set();
                    Assert.True(release.WaitOne(WaitTimeout));
                })
            )
        );
        Assert.True(entered.WaitOne(WaitTimeout));
        Assert.True(workers.TryRun(new DelegateIoJob(() => runs++)));
        Assert.True(workers.TryRun(new DelegateIoJob(() => runs++)));
        Assert.False(workers.TryRun(new DelegateIoJob(() => runs++)));
        Assert.Equal(2, workers.Waiting);
        release.Set();
        workers.Dispose();

        Assert.Equal(2, runs);
        Assert.False(workers.TryRun(new DelegateIoJob(() => runs++)));
    }

    [Fact]
    public void A_job_that_throws_is_reported_and_does_not_kill_the_thread()
    {
        var escaped = new ConcurrentQueue<Exception>();
        var ran = false;
        using (var workers = new IoWorkers(threads: 1, onEscapedException: (_, e) => escaped.Enqueue(e)))
        {
            workers.TryRun(new DelegateIoJob(() => throw new InvalidTimeZoneException("a defect of the job")));
            workers.TryRun(new DelegateIoJob(() => ran = true));
        }

        Assert.IsType<InvalidTimeZoneException>(Assert.Single(escaped));
        Assert.True(ran);
    }

    [Fact]
    public void The_inline_scheduler_runs_at_once()
    {
        var ran = false;
        Assert.True(new InlineIoScheduler().TryRun(new DelegateIoJob(() => ran = true)));
        Assert.True(ran);
    }
}
