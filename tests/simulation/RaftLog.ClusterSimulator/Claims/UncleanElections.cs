using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>The losses that unclean elections have reported. No other loss is allowed.</summary>
internal sealed class UncleanElections(World world)
{
    private readonly List<(TopicPartition Partition, long LostFrom, TimeSpan At)> _reported = [];

    /// <summary>True while the operator waits for a report, which clients may see the effects of earlier.</summary>
    internal bool IsRunning { get; set; }

    internal bool Any => IsRunning || _reported.Count > 0;

    internal void Report(TopicPartition partition, long lostFrom)
    {
        _reported.Add((partition, lostFrom, world.Now));
        world.Count($"unclean election of {partition.Topic}", $"{partition.Partition}, from offset {lostFrom}");
    }

    internal bool Affected(string topic) => IsRunning || _reported.Exists(each => each.Partition.Topic == topic);

    internal bool Affected(TopicPartition partition, TimeSpan since = default) =>
        IsRunning || _reported.Exists(each => each.Partition == partition && each.At >= since);

    /// <summary>True if an election after <paramref name="since"/> has reported that this offset may be lost.</summary>
    internal bool MayHaveLost(TopicPartition partition, long offset, TimeSpan since) =>
        _reported.Exists(each => each.Partition == partition && each.LostFrom <= offset && each.At >= since);
}
