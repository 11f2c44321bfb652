using RaftLog.Storage.Objects;

namespace RaftLog.Testing;

/// <summary>
/// An in-memory bucket for tiered storage, whose requests fail when the test says so. Brokers upload to it about once
/// per second. It may outlive them, and be shared. Thread-safe.
/// </summary>
public sealed class TestObjectStore
{
    /// <summary>Creates an empty store without faults.</summary>
    public TestObjectStore() =>
        Store = new MemoryObjectStore { Intercept = RunAsync, CorruptsRead = () => CorruptsReads };

    /// <summary>While true, every request fails.</summary>
    public bool IsDown { get; set; }

    /// <summary>While true, every read returns corrupt bytes, which the broker detects.</summary>
    public bool CorruptsReads { get; set; }

    /// <summary>
    /// The time that each request takes. <see cref="Timeout.InfiniteTimeSpan"/> makes requests time out.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative, or longer than a day.</exception>
    public TimeSpan Latency
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, Timeout.InfiniteTimeSpan);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, TimeSpan.FromDays(1));
            field = value;
        }
    }

    /// <summary>The total size of the stored objects.</summary>
    public long Bytes => Store.Objects.Values.Sum(static content => content.LongLength);

    internal MemoryObjectStore Store { get; }

    private async Task RunAsync(ObjectOperation operation, Action effect, CancellationToken cancellationToken)
    {
        await Task.Delay(Latency, cancellationToken).ConfigureAwait(false);
        if (IsDown)
            throw new ObjectStoreException("The test's object store is down.");
        effect();
    }
}
