using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>
/// One term of a partition's leader: the dependencies of its uploads, and commands that are fenced by the term.
/// </summary>
internal sealed record LeaderTerm(
    PublishedPartition Partition,
    TieredLog Source,
    ILogTrimmer Trims,
    RemoteStorage Storage,
    IIoScheduler Io,
    IRandom Random,
    string BackupId,
    Term Term
)
{
    internal PartitionLog Log => Source.Store;

    internal RemoteStorageOptions Options => Storage.Options;

    internal TieringSettings Settings => Partition.Settings.Tiering;

    /// <summary>The partition's folder in the cluster's backup.</summary>
    internal string Folder => RemoteKeys.Folder(BackupId, Partition.Id);

    internal Offset LogStart => Partition.Status.LogStartOffset;

    internal bool IsCurrent => Partition.Status is { CanServe: true } status && status.LeaderEpoch == Term;

    internal long NewNonce() => ((long)Random.Next(1 << 30) << 30) + Random.Next(1 << 30);

    /// <summary>Uploads an object under a new name, and returns its row.</summary>
    internal async Task<RemoteObject> PutAsync(RemoteObject unnamed, ReadOnlyMemory<byte> content)
    {
        var row = unnamed with { Owner = BackupId, Topic = Guid.Empty, Term = Term, Nonce = NewNonce() };
        await Storage.Client.PutAsync(row.KeyIn(Partition.Id), content);
        return row;
    }

    /// <summary>True if a full object is waiting, or a closed segment that local retention would evict.</summary>
    internal bool HasUrgentUpload(RemoteCatalog catalog, bool isDiskLow)
    {
        var (from, stable) = (Offset.Max(catalog.End.Offset, LogStart), Partition.Status.LastStableOffset);
        return Settings.Uploads
            && from < stable
            && (
                Source.RetentionOf(catalog).BytesBetween(from, stable) >= Options.ObjectBytes
                || EvictableEnd(catalog, isDiskLow, Offset.Min(stable, Log.SegmentBoundaries[^1].BaseOffset)) > from
            );
    }

    /// <summary>
    /// Returns the offset up to which local retention would evict; 0 for a topic that stays whole on disk.
    /// </summary>
    internal Offset EvictableEnd(RemoteCatalog catalog, bool isDiskLow, Offset limit) =>
        Partition.Settings is { MayEvict: true, Tiering: var settings }
        && (isDiskLow || settings is not { LocalRetentionBytes: null, LocalRetentionMs: null })
        // The objects of a formerly compacted topic must lose their deleted keys first.
        && Offset.Max(catalog.CleanedEnd, LogStart) >= Source.State.CleanedByAll
            ? Source.RetentionOf(catalog).LocalStart(settings, isDiskLow, limit, Options.ObjectBytes)
            : Offset.Zero;

    /// <inheritdoc cref="TieredLog.RunAsync"/>
    internal Task RunAsync(Func<byte[]?> decide) => Source.RunAsync(Term, decide);
}
