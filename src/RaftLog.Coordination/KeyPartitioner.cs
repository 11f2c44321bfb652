namespace RaftLog.Coordination;

/// <summary>Which partition of its internal topic a group or a transactional id lives in; clients do not compute it, tools do (KP-55).</summary>
public static class KeyPartitioner
{
    /// <summary>Java's hash of the id's UTF-16 units, its absolute value (0 for the one number that has none), modulo the partitions.</summary>
    public static int PartitionOf(string key, int partitions)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions);
        var hash = 0;
        foreach (var unit in key) hash = unchecked((31 * hash) + unit);
        return hash == int.MinValue ? 0 : Math.Abs(hash) % partitions;
    }
}
