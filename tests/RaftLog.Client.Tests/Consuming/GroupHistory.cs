using System.Collections.Concurrent;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>What the members of a group got, and whether two had the same partition at once.</summary>
internal sealed class GroupHistory
{
    /// <summary>Longer than any session lasts.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<TopicPartition, int> _owners = new();
    private volatile TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _deliveries;
    private int _changes;
    private int _members;

    /// <summary>Values that came at least once.</summary>
    internal ConcurrentDictionary<int, bool> Values { get; } = new();

    /// <summary>How many records came, with repetitions.</summary>
    internal int Deliveries => _deliveries;

    /// <summary>How often partitions were given to members or taken from them.</summary>
    internal int Changes => _changes;

    /// <summary>
    /// How many partitions members were told that they have. A consumer names a partition as its own before it tells.
    /// </summary>
    internal int Owned => _owners.Count;

    /// <summary>Partitions that a member got while another one had them.</summary>
    internal ConcurrentQueue<TopicPartition> Overlaps { get; } = new();

    /// <summary>Has a member tell what it gets and gives up.</summary>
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
                // Counted first: tests wait for the values, and then take the count.
                Interlocked.Increment(ref _deliveries);
                Values[record.Value] = true;
                await Tell();
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // As planned.
        }
    }

    /// <summary>
    /// Waits until something holds, and looks whenever something happens to a member that is followed.
    /// </summary>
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
