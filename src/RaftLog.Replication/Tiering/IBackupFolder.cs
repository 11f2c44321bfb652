namespace RaftLog.Replication.Tiering;

/// <summary>Tells the partitions whether the cluster still owns its folder in the store (ADR 0035).</summary>
public interface IBackupFolder
{
    /// <summary>Confirms that the cluster may write to a folder, and returns the recent histories.</summary>
    /// <param name="backupId">The folder.</param>
    /// <param name="ageMax">The highest age of the histories; null for a whole lease.</param>
    /// <exception cref="UploadBlockedException">
    /// Another history has written to the folder, or taken it over.
    /// </exception>
    Task<BackupHistories> ConfirmAsync(string backupId, TimeSpan? ageMax = null);

    /// <summary>Makes the next <see cref="ConfirmAsync"/> read the store.</summary>
    void EndLease();

    /// <summary>Records that two histories have written to a folder, which makes the cluster start another.</summary>
    Task ReportConflictAsync(string backupId);

    /// <summary>True if a topic's leaders copy the objects that they list in other folders to their own.</summary>
    bool Detaches(Guid topic);
}
