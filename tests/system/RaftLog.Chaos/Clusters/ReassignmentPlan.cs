namespace RaftLog.Chaos.Clusters;

/// <summary>One partition's reassignment in a fault. Brokers are given by node id.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">Its replicas when the fault begins.</param>
/// <param name="To">The replicas that the reassignment requests.</param>
/// <param name="IsCancelled">True when the reassignment is cancelled before the broker that is down returns.</param>
internal sealed record ReassignmentPlan(int Partition, List<int> From, List<int> To, bool IsCancelled)
{
    /// <summary>
    /// Replicas as positions in a shuffled list of three brokers. Two replicas have a witness on the third broker.
    /// </summary>
    private static readonly (int[] From, int[] To)[] Shapes =
    [
        ([0, 1], [0, 1, 2]),
        ([0, 1], [2, 0, 1]), // grow
        ([0, 1, 2], [0, 1]),
        ([0, 1, 2], [2, 1]),
        ([0, 1, 2], [1]),
        ([0, 1], [1]), // shrink
        ([0, 1], [0, 2]),
        ([0, 1], [2, 1]),
        ([0, 1], [2]), // move
    ];

    /// <summary>
    /// Plans a reassignment for each partition. The shapes are used in turn; if <paramref name="cancels"/> is set,
    /// every third is cancelled.
    /// </summary>
    internal static List<ReassignmentPlan> Draw(Random random, int partitions, bool cancels)
    {
        var plans = new List<ReassignmentPlan>();
        var (firstShape, firstCancelled) = (random.Next(Shapes.Length), random.Next(3));
        int[] brokers = [1, 2, 3];
        for (var partition = 0; partition < partitions; partition++)
        {
            random.Shuffle(brokers);
            var (from, to) = Shapes[(firstShape + partition) % Shapes.Length];
            plans.Add(
                new(
                    partition,
                    [.. from.Select(i => brokers[i])],
                    [.. to.Select(i => brokers[i])],
                    cancels && partition % 3 == firstCancelled
                )
            );
        }

        return plans;
    }

    /// <summary>
    /// True when the partition may end up with these replicas. A reassignment may complete before it is cancelled,
    /// unless it adds a replica on the broker that is down.
    /// </summary>
    internal bool Allows(List<int> replicas, int? down)
    {
        if (!IsCancelled)
            return replicas.SequenceEqual(To);
        return replicas.SequenceEqual(From)
            || (replicas.SequenceEqual(To) && !To.Except(From).Any(added => added == down));
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"partition {Partition} from {string.Join(',', From)} to {string.Join(',', To)}{(IsCancelled ? ", cancelled" : "")}";
}
