using System.Collections;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// The records that could not be added, as after a serializer's exception. Invariant: no change that was pending then
/// is saved until the record is added, or the application decides.
/// </summary>
internal sealed class FailedAdds(DbContext context)
{
    private readonly List<(string? Topic, object? Key, HashSet<object> Changed)> _failed = [];

    internal void OnFailed(string? topic, object? key) =>
        _failed.Add((topic, key, ChangedEntities().ToHashSet(ReferenceEqualityComparer.Instance)));

    internal void OnAdded(string topic, object? key)
    {
        if (_failed.Count > 0)
            _failed.RemoveAll(each =>
                each.Topic == topic && StructuralComparisons.StructuralEqualityComparer.Equals(each.Key, key)
            );
    }

    internal void Clear() => _failed.Clear();

    /// <exception cref="InvalidOperationException">The save has a change whose record may be missing.</exception>
    internal void CheckSave()
    {
        _failed.RemoveAll(each => !each.Changed.Overlaps(ChangedEntities()));
        if (_failed is [var first, ..])
            throw new InvalidOperationException(
                $"AddRecordAsync has failed for topic {first.Topic}, so this save may store a change without its record. Add the record again, or withdraw the change. To save without that record, call KeepRecords()."
            );
    }

    private IEnumerable<object> ChangedEntities() => context.Changes().Select(static each => each.Entity);
}
