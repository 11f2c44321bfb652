namespace RaftLog.Coordination;

/// <summary>
/// Maps a group id or transactional id to a partition of its internal topic. Clients do not compute this mapping, but
/// tools do (KP-55).
/// </summary>
public static class KeyPartitioner
{
    /// <summary>
    /// The absolute value of Java's <c>String.hashCode</c> (0 for <c>int.MinValue</c>), modulo the partition count.
    /// </summary>
    public static int PartitionOf(string key, int partitions)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(partitions);
        var hash = 0;
        foreach (var unit in key)
            hash = unchecked((31 * hash) + unit);
        return hash == int.MinValue ? 0 : Math.Abs(hash) % partitions;
    }
}
