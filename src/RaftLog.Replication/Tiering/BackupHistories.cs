namespace RaftLog.Replication.Tiering;

/// <summary>
/// The histories in an object store at one moment. Decides where a cluster may delete, and whose needs it must respect
/// there (ADR 0035).
/// </summary>
/// <param name="Own">The history of this cluster.</param>
/// <param name="Others">All other histories.</param>
/// <param name="SilentBeforeMs">A cluster that has written no metadata since this time counts as stopped.</param>
public sealed record BackupHistories(BackupHistory Own, IReadOnlyList<BackupHistory> Others, long SilentBeforeMs)
{
    /// <summary>This cluster's folder, and the retired folders that it has taken over.</summary>
    public IEnumerable<string> SweptFolders => Own.TakenOver.Where(IsRetired).Append(Own.Id);

    private IEnumerable<BackupHistory> All => Others.Append(Own);

    private IEnumerable<(string History, string Source, Guid Topic)> Needs =>
        from history in All
        where !IsRetired(history.Id)
        from source in history.Sources.Add(history.Id)
        from topic in history.TopicOrigins.Select(static each => each.Topic).Append(Guid.Empty)
        select (history.Id, source, topic);

    /// <summary>Returns a history that has taken a backup over; null if there is none.</summary>
    public BackupHistory? FindTaker(string backupId) => All.FirstOrDefault(each => each.TakenOver.Contains(backupId));

    /// <summary>True if a backup was taken over, and its cluster has stopped. It then needs no object.</summary>
    public bool IsRetired(string backupId) =>
        backupId != Own.Id
        && FindTaker(backupId) is not null
        && !Others.Any(each => each.Id == backupId && each.TimeMs >= SilentBeforeMs);

    /// <summary>Returns the history that continues a backup whose cluster has not written since; or null.</summary>
    public BackupHistory? FindSuccessor(BackupHistory backup) =>
        All.FirstOrDefault(each => each.PreviousId == backup.Id && each.StartedMs >= backup.TimeMs);

    /// <summary>Returns the histories that may list objects of another backup.</summary>
    public IEnumerable<BackupHistory> DependentsOf(string backupId) =>
        All.Where(each => each.Needs(backupId) && !IsRetired(each.Id));

    /// <summary>True if a restore, or a retired cluster that has returned, may need more objects than before.</summary>
    internal bool NeedsMoreThan(BackupHistories earlier) => Needs.Except(earlier.Needs).Any();

    /// <summary>Returns the other topic folders whose manifests may list the objects in one topic's folder.</summary>
    internal IEnumerable<(BackupHistory History, Guid Topic)> HoldersOf(string backupId, Guid topic)
    {
        foreach (var history in All.Where(each => (each.Id == backupId || each.Needs(backupId)) && !IsRetired(each.Id)))
        {
            if (history.Id != backupId)
                yield return (history, topic);
            foreach (var restored in history.TopicOrigins.Where(each => each.Origin == topic))
                yield return (history, restored.Topic);
        }
    }
}
