using RaftLog.Client.Consuming;

namespace RaftLog.Client;

/// <summary>Partitions that a consumer gets or gives up. Valid during the call that it comes with.</summary>
public sealed class PartitionsChange
{
    private readonly Func<CancellationToken, Task>? _commit;
    private readonly Func<string, Position, CancellationToken, Task>? _seek;

    /// <summary>Creates the argument of a partition callback, for example in a unit test.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="commit">Called by <see cref="CommitAsync"/>; null to do nothing.</param>
    /// <param name="seek">Called by <see cref="SeekAsync"/>; null to do nothing.</param>
    public PartitionsChange(
        IEnumerable<TopicPartition> partitions, Func<CancellationToken, Task>? commit = null, Func<string, Position, CancellationToken, Task>? seek = null)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        (Partitions, _commit, _seek) = ([.. partitions], commit, seek);
    }

    internal PartitionsChange(ConsumerFlow flow, IReadOnlyCollection<OwnedPartition> partitions)
        : this(
            partitions.Select(static p => p.Id.Name),
            ct => flow.CommitAsync(partitions, ct),
            (topic, position, ct) => flow.SeekAsync(partitions, topic, only: null, position, ct))
    {
    }

    /// <summary>The partitions.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>Commits what is proven of them. This happens by itself afterwards, except with <see cref="AckMode.Manual"/>.</summary>
    /// <exception cref="RaftLogException">The coordinator refuses, or cannot be reached.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _commit?.Invoke(ct) ?? Task.CompletedTask;

    /// <summary>Has the consumer start somewhere else than where its group was, in those partitions of a topic that it gets here.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="position">Where; partitions that it does not name stay where they are.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">A partition has no leader to ask.</exception>
    public Task SeekAsync(string topic, Position position, CancellationToken ct = default) => _seek?.Invoke(topic, position, ct) ?? Task.CompletedTask;
}
