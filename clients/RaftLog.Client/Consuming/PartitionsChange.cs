using RaftLog.Client.Consuming;

namespace RaftLog.Client;

/// <summary>The partitions being assigned, revoked or lost. Valid only during the callback that receives it.</summary>
public sealed class PartitionsChange
{
    private readonly Func<CancellationToken, Task>? _commit;
    private readonly Func<string, Position, CancellationToken, Task>? _seek;

    /// <summary>Creates the argument of a partition callback, for example in a unit test.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="commit">Called by <see cref="CommitAsync"/>; null to do nothing.</param>
    /// <param name="seek">Called by <see cref="SeekAsync"/>; null to do nothing.</param>
    public PartitionsChange(
        IEnumerable<TopicPartition> partitions,
        Func<CancellationToken, Task>? commit = null,
        Func<string, Position, CancellationToken, Task>? seek = null
    )
    {
        ArgumentNullException.ThrowIfNull(partitions);
        (Partitions, _commit, _seek) = ([.. partitions], commit, seek);
    }

    internal PartitionsChange(ConsumerFlow flow, IReadOnlyCollection<OwnedPartition> partitions)
        : this(
            partitions.Select(static p => p.Id.Name),
            ct => flow.CommitAsync(partitions, ct),
            (topic, position, ct) => flow.SeekAsync(partitions, topic, only: null, position, ct)
        ) { }

    /// <summary>The partitions.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>
    /// Commits the acknowledged offsets of these partitions. This also happens automatically later, except with
    /// <see cref="AckMode.Manual"/>.
    /// </summary>
    /// <exception cref="RaftLogException">The coordinator rejected the commit or is unreachable.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _commit?.Invoke(ct) ?? Task.CompletedTask;

    /// <summary>Overrides the start position of the newly assigned partitions of a topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="position">The new position. Partitions that it does not name are unchanged.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="RaftLogException">A partition has no leader.</exception>
    public Task SeekAsync(string topic, Position position, CancellationToken ct = default) =>
        _seek?.Invoke(topic, position, ct) ?? Task.CompletedTask;
}
