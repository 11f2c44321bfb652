using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>Tracks the records that a group's members received, and any overlap in partition ownership.</summary>
internal sealed class GroupHistory
{
    /// <summary>Longer than any session timeout.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<TopicPartition, int> _owners = new();
    private volatile TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _deliveries;
    private int _changes;
    private int _members;

    /// <summary>Values delivered at least once.</summary>
    internal ConcurrentDictionary<int, bool> Values { get; } = new();

    /// <summary>The number of deliveries, including duplicates.</summary>
    internal int Deliveries => _deliveries;

    /// <summary>The number of assignments and revocations.</summary>
    internal int Changes => _changes;

    /// <summary>
    /// The number of owned partitions according to the callbacks. A consumer updates its assignment before it invokes
    /// the callback.
    /// </summary>
    internal int Owned => _owners.Count;

    /// <summary>Partitions that a member got while another one had them.</summary>
    internal ConcurrentQueue<TopicPartition> Overlaps { get; } = new();

    /// <summary>Adds callbacks that track a member's assignments and revocations.</summary>
    internal ConsumerOptions<string, int> Follow(ConsumerOptions<string, int> options)
    {
        var member = Interlocked.Increment(ref _members);
        return options with
        {
            OnPartitionsAssigned = (change, _) =>
            {
                Interlocked.Increment(ref _changes);
                foreach (var partition in change.Partitions.Where(p => !_owners.TryAdd(p, member)))
                    Overlaps.Enqueue(partition);
                return Tell();
            },
            OnPartitionsRevoked = (change, _) =>
            {
                Interlocked.Increment(ref _changes);
                foreach (var partition in change.Partitions)
                    _owners.TryRemove(partition, out int _);
                return Tell();
            },
        };
    }

    /// <summary>Reads until it is cancelled, or its consumer ends.</summary>
    internal async Task ReadAsync(Consumer<string, int> consumer, CancellationToken ct)
    {
        try
        {
            await foreach (var record in consumer.ReadAsync(ct))
            {
                // Increment first: tests wait for the values and then read the count.
                Interlocked.Increment(ref _deliveries);
                Values[record.Value] = true;
                await Tell();
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // Expected when the test stops the consumer.
        }
    }

    /// <summary>Waits for a condition, rechecking it after each event of a tracked member.</summary>
    internal async Task UntilAsync(Func<bool> holds, CancellationToken ct)
    {
        while (true)
        {
            var news = _news.Task;
            if (holds())
                return;
            await news.WaitAsync(SilenceMax, ct);
        }
    }

    private ValueTask Tell()
    {
        Interlocked
            .Exchange(ref _news, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            .SetResult();
        return ValueTask.CompletedTask;
    }
}
