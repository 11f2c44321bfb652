namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>
/// Tells the offsets that a source has deleted from those that it may have lost. An offset counts as deleted if it
/// disappears between two successful reads, while the coordinators' leader epochs stay the same. Thread-safe.
/// </summary>
internal sealed class OffsetDeletions
{
    private readonly Lock _lock = new();
    private List<int> _epochs = [];

    /// <summary>The offsets that the source has had in these epochs.</summary>
    private readonly HashSet<(string GroupId, TopicPartition Partition)> _seen = [];

    /// <summary>Notes the result of a read.</summary>
    /// <param name="epochs">The coordinators' leader epochs before the read.</param>
    /// <param name="present">The offsets that the source has.</param>
    /// <param name="isRelevant">False for an offset that neither cluster has any longer.</param>
    internal void RecordRead(
        List<int> epochs,
        IEnumerable<(string GroupId, TopicPartition Partition)> present,
        Predicate<(string GroupId, TopicPartition Partition)> isRelevant
    )
    {
        lock (_lock)
        {
            var isSame = _epochs.SequenceEqual(epochs);
            _seen.RemoveWhere(each => !isSame || !isRelevant(each));
            _seen.UnionWith(present);
            _epochs = epochs;
        }
    }

    /// <summary>Call after a gap in the reads. A source that was rolled back can repeat its epochs.</summary>
    internal void Reset()
    {
        lock (_lock)
            _seen.Clear();
    }

    /// <param name="missing">Offsets that the last read did not find.</param>
    /// <param name="epochs">The coordinators' leader epochs after that read.</param>
    internal List<(string GroupId, TopicPartition Partition)> SelectDeleted(
        List<(string GroupId, TopicPartition Partition)> missing,
        List<int> epochs
    )
    {
        lock (_lock)
            return _epochs.SequenceEqual(epochs) ? missing.FindAll(_seen.Contains) : [];
    }
}
