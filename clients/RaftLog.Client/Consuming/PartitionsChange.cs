using RaftLog.Client.Consuming;

namespace RaftLog.Client;

/// <summary>Partitions that a consumer gets or gives up. Valid during the call that it comes with.</summary>
public sealed class PartitionsChange
{
    private readonly ConsumerFlow _flow;
    private readonly IReadOnlyCollection<OwnedPartition> _partitions;

    internal PartitionsChange(ConsumerFlow flow, IReadOnlyCollection<OwnedPartition> partitions)
    {
        (_flow, _partitions) = (flow, partitions);
        Partitions = [.. partitions.Select(static p => p.Id.Name)];
    }

    /// <summary>The partitions.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>Commits what is proven of them. This happens by itself afterwards, except with <see cref="AckMode.Manual"/>.</summary>
    /// <exception cref="RaftLogException">The coordinator refuses, or cannot be reached.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _flow.CommitAsync(_partitions, ct);

    /// <summary>Has the consumer start somewhere else than where its group was, in those partitions of a topic that it gets here.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="position">Where; partitions that it does not name stay where they are.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="RaftLogException">A partition has no leader to ask.</exception>
    public Task SeekAsync(string topic, Position position, CancellationToken ct = default) => _flow.SeekAsync(_partitions, topic, only: null, position, ct);
}
