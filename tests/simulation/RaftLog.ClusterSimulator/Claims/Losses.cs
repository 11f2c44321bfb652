using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>The records of a partition that a recovery may have lost.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The first offset.</param>
/// <param name="BegunAt">The start of the recovery.</param>
/// <param name="ReportedAt">The time after which no new record is affected.</param>
/// <param name="CopiedAt">The time up to which the backup or standby was complete; null for an election.</param>
internal sealed record Loss(
    TopicPartition Partition,
    long From,
    TimeSpan BegunAt,
    TimeSpan ReportedAt,
    TimeSpan? CopiedAt
)
{
    /// <summary>The time at which the cluster was healthy again, so that every broker knew of the loss.</summary>
    internal TimeSpan SettledAt { get; set; } = TimeSpan.MaxValue;

    internal bool IsElection => CopiedAt is null;

    /// <summary>True if the loss may include a change that was made between these times.</summary>
    internal bool MayUndo(TimeSpan begunAt, TimeSpan? doneAt) => ReportedAt >= begunAt && !(doneAt < CopiedAt);
}

/// <summary>The losses that elections, restores and promotions have reported. No other loss is allowed.</summary>
internal sealed class Losses(World world)
{
    private readonly List<Loss> _reported = [];

    /// <summary>Set during a recovery, whose effects clients may see before its report.</summary>
    private TimeSpan? _begunAt;

    internal IReadOnlyList<Loss> All => _reported;

    /// <summary>The controllers' log messages about elections, which name transactions.</summary>
    internal List<(TopicPartition Partition, string Text)> Messages { get; } = [];

    internal void BeginRecovery() => _begunAt ??= world.Now;

    internal void Report(TopicPartition partition, long from, TimeSpan? copiedAt = null)
    {
        // A copy from before an earlier loss lacks the records that have reused those offsets.
        from = Of(partition)
            .Where(loss => loss.SettledAt >= copiedAt)
            .Select(static loss => loss.From)
            .Append(from)
            .Min();
        _reported.Add(new(partition, from, _begunAt ?? world.Now, world.Now, copiedAt));
        world.Count(
            copiedAt is null ? $"unclean election of {partition.Topic}" : "partition recovered",
            $"{partition}, lost from offset {from}"
        );
    }

    /// <summary>Returns the losses of the recovery.</summary>
    internal List<Loss> EndRecovery()
    {
        var settled = _reported.FindAll(loss => loss.SettledAt > world.Now);
        settled.ForEach(loss => loss.SettledAt = world.Now);
        _begunAt = null;
        return settled;
    }

    internal IEnumerable<Loss> Of(TopicPartition partition) => _reported.Where(loss => loss.Partition == partition);

    internal IEnumerable<Loss> Of(string topic) => _reported.Where(loss => loss.Partition.Topic == topic);

    internal bool WasElected(string topic) => Of(topic).Any(static loss => loss.IsElection);

    internal bool Affected(TopicPartition partition, TimeSpan since = default) =>
        _begunAt is not null || Of(partition).Any(loss => loss.SettledAt >= since);
}
