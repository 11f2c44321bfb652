using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log.Reading;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>One partition in a backup, as one manifest describes it.</summary>
public sealed record PartitionBackup
{
    private readonly RemoteStorage _storage;
    private readonly RemoteObjects _objects;

    private PartitionBackup(RemoteStorage storage, RaftGroupId group, StoredObject stored, PartitionManifest manifest)
    {
        (_storage, _objects) = (storage, new RemoteObjects(storage, group, usesCache: false));
        (Group, Stored, Manifest) = (group, stored, manifest);
    }

    /// <summary>The partition.</summary>
    public RaftGroupId Group { get; }

    /// <summary>The manifest's name and size.</summary>
    public StoredObject Stored { get; }

    /// <summary>The time of the restore point, in ms since the Unix epoch.</summary>
    public long TimeMs => Manifest.TimeMs;

    /// <summary>
    /// The time at which the partition got this state, in Unix ms. For a copy by <see cref="CopyToAsync"/>, that is the
    /// time of the restore, which its name has in place of a leader's small sequence number.
    /// </summary>
    public long StoredMs => Math.Max(TimeMs, RemoteKeys.NumberOf(Stored.Name));

    /// <summary>The log start offset.</summary>
    public Offset StartOffset => Manifest.LogStart;

    /// <summary>The exclusive end of the records.</summary>
    public Offset EndOffset => Manifest.EndOffset;

    /// <summary>The term of the leader that wrote the manifest.</summary>
    public Term Term => Manifest.Term;

    /// <summary>The number of offsets that were committed at <see cref="TimeMs"/>, and are not in the backup.</summary>
    public long PendingRecords => Math.Max(0, Manifest.HighWatermark - EndOffset);

    /// <summary>The size of the entries.</summary>
    public long Bytes => Manifest.Catalog.Bytes;

    /// <summary>A time in Unix ms before which every committed record is in the backup.</summary>
    public long CompleteMs =>
        PendingRecords == 0 ? TimeMs
        : Manifest.Catalog.Rows is [.., var last] ? last.FirstAppendTimeMs
        : 0;

    /// <summary>The time by which retention judges the first object, in Unix ms; null without objects.</summary>
    public long? OldestTimeMs => Manifest.Catalog.Rows is [var first, ..] ? first.NewestTimeMs : null;

    /// <summary>The size that remains if retention deletes the first object; null without objects.</summary>
    public long? BytesAfterOldest => Manifest.Catalog.Rows is [var first, ..] ? Bytes - first.Bytes : null;

    /// <summary>A sentence about the lost objects that a check has found; null if there are none.</summary>
    public string? Loss => LostObject.Describe(Lost);

    internal PartitionManifest Manifest { get; init; }

    internal IReadOnlyList<LostObject> Lost { get; init; } = [];

    /// <summary>Reads one manifest.</summary>
    public static async Task<PartitionBackup> ReadAsync(
        RemoteStorage storage,
        string backupId,
        RaftGroupId group,
        StoredObject manifest
    ) =>
        new(
            storage,
            group,
            manifest,
            PartitionManifest.Read(await storage.Client.ReadEnvelopeAsync(RemoteKeys.Folder(backupId, group), manifest))
        );

    /// <summary>
    /// Returns the first offset from which a replica's log lacks the backup's records. A deposed leader can have other,
    /// uncommitted records at the offsets of its successors.
    /// </summary>
    public Offset FirstMissingIn(Term lastTerm, Offset end) =>
        Manifest
            .Catalog.Epochs.Rows.ToArray()
            .Where(row => row.Term > lastTerm)
            .Select(static row => row.StartOffset)
            .Append(end)
            .Min();

    /// <summary>
    /// True if this log has the records that an earlier manifest had committed. An unclean election may have lost them.
    /// </summary>
    public bool Continues(PartitionBackup earlier) =>
        earlier.Term == Term
        || HasRecordsOf(earlier.Term, earlier.Manifest.HighWatermark)
        // A catalog lacks the terms after its last record.
        || (
            earlier.Manifest.HighWatermark <= earlier.EndOffset
            && HasRecordsOf(earlier.Manifest.Catalog.Epochs.LastTerm, earlier.Manifest.HighWatermark)
        );

    private bool HasRecordsOf(Term term, Offset until) =>
        Manifest.Catalog.Epochs.EndOf(term, EndOffset) is var (found, end) && found == term && end >= until;

    /// <summary>
    /// Writes the manifest into the folder of the partition that is restored from it, with gaps in place of the lost
    /// objects. That folder is then a complete backup, and protects the objects that it lists.
    /// </summary>
    /// <param name="backupId">The restoring cluster's backup.</param>
    /// <param name="topic">The id of the restored topic.</param>
    /// <param name="nowMs">The time, which orders the copies of several attempts.</param>
    /// <param name="nonce">A random number of at most 60 bits, for the new names.</param>
    public async Task<PartitionBackup> CopyToAsync(string backupId, Guid topic, long nowMs, long nonce)
    {
        var (group, catalog) = (new RaftGroupId(topic, Group.Partition), Manifest.Catalog);
        if (group != Group)
            catalog = catalog with { Rows = [.. catalog.Rows.Select(row => row.InheritedFrom(Group.TopicId))] };
        var objects = new RemoteObjects(_storage, group, usesCache: false);
        foreach (var (position, lost) in Lost.Index())
        {
            catalog = await objects.WithGapAsync(catalog, lost.Row, async (gap, content) =>
            {
                // An object without records starts at the same offset as the next one.
                var row = gap with { Owner = backupId, Term = Manifest.Term, Nonce = nonce ^ position };
                await _storage.Client.PutAsync(row.KeyIn(group), content);
                return row;
            });
        }

        var manifest = Manifest with { Catalog = catalog };
        var (name, bytes) = (
            RemoteKeys.Name(manifest.Term, nowMs, nonce, RemoteKeys.ManifestSuffix),
            manifest.ToBytes()
        );
        await _storage.Client.PutAsync(RemoteKeys.Folder(backupId, group) + name, bytes);
        return new PartitionBackup(_storage, group, new StoredObject(name, bytes.Length), manifest);
    }

    /// <summary>
    /// Reads objects, starting at an offset, and checks their checksums and that their offsets connect.
    /// </summary>
    /// <param name="from">The offset at which to start.</param>
    /// <param name="mayContinue">Called between objects.</param>
    /// <param name="problems">Receives a sentence for each bad object.</param>
    /// <returns>The intact bytes, and the offset at which to continue, which is null at the end.</returns>
    public async Task<(long Bytes, Offset? Next)> VerifyAsync(
        Offset from,
        Func<bool> mayContinue,
        ICollection<string> problems
    )
    {
        var (bytes, next) = (0L, Offset.Max(from, StartOffset));
        var remaining = new Stack<RemoteObject>(Manifest.Catalog.Rows.Reverse());
        while (remaining.TryPop(out var row))
        {
            if (row.End.Offset <= next)
                continue;
            try
            {
                if (row.IsPage)
                {
                    foreach (var child in Enumerable.Reverse(await _objects.ReadPageAsync(row)))
                        remaining.Push(child);
                    continue;
                }

                if (row.Start.Offset > next)
                    problems.Add($"Offsets {next} to {row.Start.Offset - 1} are in no object.");
                await _objects.VerifyAsync(row);
                bytes += row.Bytes;
            }
            catch (ObjectStoreException e) when (e.IsBadObject)
            {
                problems.Add($"Offsets {row.Start.Offset} to {row.End.Offset - 1}: {e.Message}");
            }

            next = row.End.Offset;
            if (!mayContinue())
                return (bytes, next);
        }

        return (bytes, null);
    }

    /// <summary>Visits the committed batches and the markers in order, each with its append time in Unix ms.</summary>
    public Task ReadCommittedAsync(Action<ReadOnlyMemory<byte>, long> visit) =>
        ReadAllAsync(
            (block, aborted) =>
            {
                foreach (var (entry, batch) in EncodedEntries.Read(block))
                {
                    if (entry.Kind == EntryKind.Data && !IsAborted(batch.Span, aborted))
                        visit(batch, entry.AppendTimeMs);
                }

                return Task.CompletedTask;
            }
        );

    internal static bool IsAborted(ReadOnlySpan<byte> batch, AbortedTransactions aborted) =>
        new RecordBatchHeader(batch) is { IsTransactional: true } header
        && aborted.Contains(header.ProducerId, header.BaseOffset);

    /// <summary>Visits every block in order, except those of the objects that a check has found lost.</summary>
    internal async Task ReadAllAsync(Func<ReadOnlyMemory<byte>, AbortedTransactions, Task> visit)
    {
        var lost = Lost.Select(static each => each.Key).ToHashSet();
        await foreach (var row in _objects.WalkAsync(Manifest.Catalog.Rows, row => !lost.Contains(row.KeyIn(Group))))
            await _objects.ReadBlocksAsync(row, visit);
    }
}
