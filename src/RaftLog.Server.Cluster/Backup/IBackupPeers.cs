using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Calls the <see cref="ClusterBackup"/> of a broker, which may be this broker.</summary>
internal interface IBackupPeers
{
    /// <summary>
    /// Calls <see cref="BackupPublisher.PublishAsync"/> on the controller, and waits until this broker's metadata has
    /// the result. The call is safe to repeat, so it is retried during a controller failover.
    /// </summary>
    Task<PublishedBackup> PublishAsync(CancellationToken cancellationToken);

    /// <summary>Calls <see cref="LeaderBackups.UploadAsync"/>.</summary>
    /// <exception cref="BackupException">The broker does not respond, or the call failed.</exception>
    Task<IReadOnlyList<PartitionUpload>> UploadAsync(
        NodeId broker,
        PublishedBackup backup,
        UploadOrder order,
        CancellationToken cancellationToken
    );

    /// <summary>Calls <see cref="LeaderBackups.ReadProgress"/>. Returns null if the broker does not respond.</summary>
    Task<BrokerProgress?> ReadProgressAsync(NodeId broker, CancellationToken cancellationToken);
}

/// <summary>The metadata that the controller has just uploaded.</summary>
internal sealed record PublishedBackup(string Id, long TimeMs, long Revision)
{
    internal bool IsKnownTo(BackupImage backup) => backup.Id == Id && backup.Revision.Number >= Revision;
}

/// <summary>Tells the leaders what to upload and check.</summary>
/// <param name="CheckId">An order with the id of an earlier order continues its work.</param>
/// <param name="VerifiesChecksums">True to read every object.</param>
/// <param name="Partitions">The partitions; null for all.</param>
/// <param name="Skipped">The lost offsets to give up.</param>
internal sealed record UploadOrder(
    Guid CheckId = default,
    bool VerifiesChecksums = false,
    IReadOnlyList<PartitionId>? Partitions = null,
    IReadOnlyList<LostRange>? Skipped = null
);

/// <summary>Offsets whose object is lost. The end is exclusive.</summary>
internal sealed record LostRange(PartitionId Partition, long Start, long End);

/// <summary>The outcome of one partition's upload.</summary>
/// <param name="Problem">The reason that a restore would lack records; null after a success.</param>
/// <param name="IsRunning">True if the work continues, so that the same order can succeed later.</param>
/// <param name="Lost">The offsets whose objects are lost.</param>
internal sealed record PartitionUpload(
    PartitionId Partition,
    string? Problem,
    bool IsRunning = false,
    IReadOnlyList<LostRange>? Lost = null
);

/// <summary>The state of a broker's uploads and restores.</summary>
/// <param name="NowMs">The broker's clock.</param>
/// <param name="BackupId">The folder that the broker writes.</param>
/// <param name="Leaders">The partitions that the broker leads.</param>
/// <param name="FailedRestores">The replicas that cannot be created from their backup at the moment.</param>
internal sealed record BrokerProgress(
    long NowMs,
    string? BackupId,
    IReadOnlyList<LeaderProgress> Leaders,
    IReadOnlyList<PartitionUpload> FailedRestores
);

/// <summary>See <see cref="Replication.Tiering.UploadProgress"/>.</summary>
internal sealed record LeaderProgress(PartitionId Partition, int Term, long? End, long? AgeMs, bool IsDetaching);
