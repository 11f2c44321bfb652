using RaftLog.Primitives;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions.Remote;

/// <summary>
/// One term of a partition's leader: the dependencies of its uploads, and commands that are fenced by the term.
/// </summary>
internal sealed record LeaderTerm(
    Partition Partition,
    PartitionState State,
    ReplicationServices Services,
    RemoteStorage Storage,
    string BackupId,
    Term Term
)
{
    internal PartitionLog Log => Partition.Replica.Store;

    internal RemoteStorageOptions Options => Storage.Options;

    internal TieringSettings Settings => Partition.Settings.Tiering;

    /// <summary>The partition's folder in the cluster's backup.</summary>
    internal string Folder => RemoteKeys.Folder(BackupId, Partition.Id);

    internal Offset LogStart => Partition.Status.LogStartOffset;

    internal bool IsCurrent => Partition.Status is { CanServe: true } status && status.LeaderEpoch == Term;

    internal long NewNonce() => ((long)Services.Random.Next(1 << 30) << 30) + Services.Random.Next(1 << 30);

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
                RetentionOf(catalog).BytesBetween(from, stable) >= Options.ObjectBytes
                || EvictableEnd(catalog, isDiskLow, Offset.Min(stable, Log.SegmentBoundaries[^1].BaseOffset)) > from
            );
    }

    /// <summary>
    /// Returns the offset up to which local retention would evict; 0 for a topic that stays whole on disk.
    /// </summary>
    internal Offset EvictableEnd(RemoteCatalog catalog, bool isDiskLow, Offset limit) =>
        Partition.Settings is { Compaction: null, IsInternal: false, Tiering: { Uploads: true } settings }
        && (isDiskLow || settings is not { LocalRetentionBytes: null, LocalRetentionMs: null })
        // The objects of a formerly compacted topic must lose their deleted keys first.
        && Offset.Max(catalog.CleanedEnd, LogStart) >= State.CleanedByAll
            ? RetentionOf(catalog).LocalStart(settings, isDiskLow, limit, Options.ObjectBytes)
            : Offset.Zero;

    /// <summary>
    /// Runs <paramref name="decide"/> on the pump, and appends the command that it returns, if any. Completes when the
    /// command, and the state that was read, are committed.
    /// </summary>
    /// <exception cref="UploadBlockedException">The term has ended, or the disk accepts no command.</exception>
    internal async Task RunAsync(Func<byte[]?> decide)
    {
        var command = new FencedCommand(this, decide);
        Partition.Replica.Commands.Submit(command);
        if (!await command.IsCommitted)
            throw new UploadBlockedException("The leader is changing, or cannot write to its log.");
    }

    private TieredRetention RetentionOf(RemoteCatalog catalog) =>
        new(catalog, Log.SegmentBoundaries, Log.EndOffset, Services.IsClockTrusted ? Partition.Replica.NowMs : null);

    private sealed class FencedCommand(LeaderTerm leader, Func<byte[]?> decide) : ReplicatedCommand
    {
        private readonly TaskCompletionSource<bool> _completion = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private bool _isInTerm;

        internal Task<bool> IsCommitted => _completion.Task;

        protected internal override Payload? Decide(long nowMs)
        {
            _isInTerm = leader.Partition.Replica.Node.Term == leader.Term;
            return _isInTerm && decide() is { } command ? leader.Services.Payloads.Copy(command) : null;
        }

        protected internal override void Completed(CommandOutcome outcome) =>
            _completion.TrySetResult(_isInTerm && outcome == CommandOutcome.Committed);
    }
}
