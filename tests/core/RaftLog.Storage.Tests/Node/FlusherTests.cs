using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Node;

public sealed class FlusherTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void Everything_scheduled_is_flushed_after_it_was_scheduled_and_never_twice_at_a_time()
    {
        var counters = Enumerable.Range(0, 20).Select(_ => new Counter()).ToArray();
        var observer = new Observer();
        using (var flusher = new Flusher(threads: 4, observer))
        {
            Parallel.For(0, 4, new ParallelOptions { MaxDegreeOfParallelism = 4 }, _ =>
            {
                for (var i = 0; i < 5_000; i++)
                {
                    var counter = counters[i % counters.Length];
                    counter.Append();
                    flusher.Schedule(counter);
                }
            });
        }

        Assert.All(counters, counter => Assert.Equal(1000, counter.Flushed));
        Assert.All(counters, counter => Assert.False(counter.Overlapped));
        Assert.Empty(observer.Escaped);
    }

    [Fact]
    public void Writes_accumulate_during_a_flush()
    {
        using var flusher = new Flusher(threads: 1);
        using var gated = new Gated();
        flusher.Schedule(gated);
        Assert.True(gated.Entered.WaitOne(WaitTimeout));
        for (var i = 0; i < 100; i++)
            flusher.Schedule(gated);
        gated.Release.Set();
        flusher.Dispose();

        Assert.Equal(2, gated.Flushes);
    }

    [Fact]
    public void Urgent_flushes_overtake_ordinary_flushes()
    {
        var order = new ConcurrentQueue<string>();
        using var flusher = new Flusher(threads: 1);
        using var gated = new Gated();
        flusher.Schedule(gated);
        Assert.True(gated.Entered.WaitOne(WaitTimeout));
        flusher.Schedule(new Named("a", order));
        flusher.Schedule(new Named("b", order));
        flusher.Schedule(new Named("journal", order, FlushPriority.Urgent));
        Assert.Equal(3, flusher.Waiting);
        gated.Release.Set();
        flusher.Dispose();

        Assert.Equal(["journal", "a", "b"], order);
    }

    [Fact]
    public void Large_flushes_wait_in_order_for_the_window_and_small_flushes_overtake_them()
    {
        var delayed = 0;
        using var flusher = new Flusher(threads: 4)
        {
            Window = new(new FakeTimeProvider(), TimeSpan.FromMilliseconds(20), () => delayed++),
        };
        static Gated Backlog() => new() { BacklogBytes = 100 << 20 };
        using Gated hung = Backlog(),
            second = Backlog(),
            third = Backlog(),
            fourth = Backlog(),
            small = new() { BacklogBytes = FlushWindow.LargeBytesMin - 1 };

        foreach (var flushable in (Gated[])[hung, second, third, fourth, small])
            flusher.Schedule(flushable);
        Assert.All([hung, second, small], static flush => Assert.True(flush.Entered.WaitOne(WaitTimeout)));
        Assert.Equal(2, flusher.Waiting);

        second.Release.Set();
        Assert.True(third.Entered.WaitOne(WaitTimeout));
        third.Release.Set();
        Assert.True(fourth.Entered.WaitOne(WaitTimeout));
        Assert.Equal(2, delayed);
    }

    [Fact]
    public void Background_flushes_leave_threads_for_other_flushes()
    {
        var gated = Enumerable.Range(0, 3).Select(static _ => new Gated(FlushPriority.Background)).ToList();
        using var flusher = new Flusher(threads: 3);
        foreach (var one in gated)
            flusher.Schedule(one);
        Assert.True(gated[0].Entered.WaitOne(WaitTimeout) && gated[1].Entered.WaitOne(WaitTimeout));

        using var ordinary = new Gated();
        flusher.Schedule(ordinary);
        Assert.True(ordinary.Entered.WaitOne(WaitTimeout));
        ordinary.Release.Set();
        Assert.Equal(0, gated[2].Flushes);
        foreach (var one in gated)
            one.Dispose();
        flusher.Dispose();
        Assert.All(gated, static one => Assert.Equal(1, one.Flushes));
    }

    [Fact]
    public void An_exception_is_reported_and_the_thread_goes_on()
    {
        var observer = new Observer();
        var order = new ConcurrentQueue<string>();
        using (var flusher = new Flusher(threads: 1, observer))
        {
            flusher.Schedule(new Throwing());
            flusher.Schedule(new Named("next", order));
        }

        Assert.IsType<InvalidTimeZoneException>(Assert.Single(observer.Escaped));
        Assert.Equal(["next"], order);
    }

    [Fact]
    public void Stopping_also_drains_rescheduled_flushes()
    {
        var insisting = new RepeatingFlushable(times: 50);
        var flusher = new Flusher(threads: 3);
        flusher.Schedule(insisting);
        flusher.Dispose();
        Assert.Equal(50, insisting.Flushes);

        flusher.Schedule(insisting);
        Assert.Equal(0, flusher.Waiting);
    }

    [Fact]
    public void Scheduling_allocates_nothing_once_warm()
    {
        using var flusher = new Flusher(threads: 1);
        using var gated = new Gated();
        var counters = Enumerable.Range(0, 100).Select(_ => new Counter()).ToArray();
        foreach (var counter in counters)
            flusher.Schedule(counter);
        flusher.Schedule(gated);
        Assert.True(gated.Entered.WaitOne(WaitTimeout)); // the queue has grown to its peak size, and has drained

        var allocated = Allocations.Of(() =>
        {
            foreach (var counter in counters)
                flusher.Schedule(counter);
            foreach (var counter in counters)
                flusher.Schedule(counter);
        });
        Assert.Equal(0, allocated);
        gated.Release.Set();
    }

    [Fact]
    public void The_journal_saves_from_many_threads_through_the_flusher()
    {
        var disk = new MemoryDisk();
        using var directory = DataDirectory.Open(
            disk,
            new DataDirectoryOptions
            {
                Location = "memory",
                NodeId = new NodeId(1),
                BootId = "boot",
                CreatedBy = "test",
            }
        );
        var topic = Guid.NewGuid();
        using (var flusher = new Flusher(threads: 2))
        using (var journal = StateJournal.Open(directory, flusher, new StateJournalOptions { GarbageRecordsMax = 10 }))
        {
            Parallel.For(0, 8, partition =>
            {
                for (var term = 1; term <= 200; term++)
                {
                    journal.Save(
                        new RaftGroupId(topic, partition),
                        new JournaledReplica(new Term(term), new NodeId(1), topic, ReplicaFlags.None)
                    );
                }
            });
            flusher.Dispose();
            Assert.Equal(1600, journal.SyncedTicket);
        }

        using var idle = new Flusher(threads: 1);
        using var again = StateJournal.Open(directory, idle);
        Assert.Equal(8, again.ListReplicas().Count);
        Assert.All(again.ListReplicas(), replica => Assert.Equal(new Term(200), replica.Value.Term));
    }

    private sealed class Counter : IFlushable
    {
        private long _appended;
        private int _inside;

        public long Flushed { get; private set; }

        public bool Overlapped { get; private set; }

        public void Append() => Interlocked.Increment(ref _appended);

        public FlushPriority Priority => FlushPriority.Ordinary;

        public long BacklogBytes => 0;

        public bool Flush()
        {
            if (Interlocked.Increment(ref _inside) != 1)
                Overlapped = true;
            Flushed = Interlocked.Read(ref _appended);
            Thread.Yield();
            Interlocked.Decrement(ref _inside);
            return false;
        }
    }

    private sealed class Gated(FlushPriority priority = FlushPriority.Ordinary) : IFlushable, IDisposable
    {
        public FlushPriority Priority => priority;

        public long BacklogBytes { get; init; }

        public ManualResetEvent Entered { get; } = new(initialState: false);

        public ManualResetEvent Release { get; } = new(initialState: false);

        public int Flushes { get; private set; }

        public bool Flush()
        {
            Flushes++;
            Entered.Set();
            Assert.True(Release.WaitOne(WaitTimeout));
            return false;
        }

        /// <summary>
        /// Unblocks the flush before the flusher, which is declared earlier, is disposed. The events are freed at
        /// process exit.
        /// </summary>
        public void Dispose() => Release.Set();
    }

    private sealed class Named(
        string name,
        ConcurrentQueue<string> order,
        FlushPriority priority = FlushPriority.Ordinary
    ) : IFlushable
    {
        public FlushPriority Priority => priority;

        public long BacklogBytes => 0;

        public bool Flush()
        {
            order.Enqueue(name);
            return false;
        }
    }

    private sealed class Throwing : IFlushable
    {
        public FlushPriority Priority => FlushPriority.Ordinary;

        public long BacklogBytes => 0;

        public bool Flush() => throw new InvalidTimeZoneException("a defect of the flushable");
    }

    private sealed class RepeatingFlushable(int times) : IFlushable
    {
        public int Flushes { get; private set; }

        public FlushPriority Priority => FlushPriority.Ordinary;

        public long BacklogBytes => 0;

        public bool Flush() => ++Flushes < times;
    }

    private sealed class Observer : IFlushObserver
    {
        public ConcurrentQueue<Exception> Escaped { get; } = new();

        public void OnEscapedException(IFlushable flushable, Exception exception) => Escaped.Enqueue(exception);
    }
}
