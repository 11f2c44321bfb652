using RaftLog.Primitives;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering;

/// <summary>One partition in a backup, as one manifest describes it. Reads only the object store.</summary>
public sealed class PartitionBackup
{
    private readonly RemoteObjects _objects;

    private PartitionBackup(RemoteStorage storage, RaftGroupId group, StoredObject stored, byte[] manifest) =>
        (_objects, Group, Stored, Manifest) = (
            new(storage, group, usesCache: false),
            group,
            stored,
            PartitionManifest.Read(manifest)
        );

    /// <summary>The partition.</summary>
    public RaftGroupId Group { get; }

    /// <summary>The manifest's name and size.</summary>
    public StoredObject Stored { get; }

    /// <summary>The time of the restore point, in ms since the Unix epoch.</summary>
    public long TimeMs => Manifest.TimeMs;

    /// <summary>The log start offset.</summary>
    public Offset StartOffset => Manifest.LogStart;

    /// <summary>The exclusive end of the records.</summary>
    public Offset EndOffset => Manifest.EndOffset;

    /// <summary>The number of offsets that were committed at <see cref="TimeMs"/>, and are not in the backup.</summary>
    public long PendingRecords => Math.Max(0, Manifest.HighWatermark - EndOffset);

    /// <summary>The size of the entries.</summary>
    public long Bytes => Manifest.Catalog.Bytes;

    internal PartitionManifest Manifest { get; }

    /// <summary>Finds the newest intact manifest, and checks that its objects exist; null without a manifest.</summary>
    /// <param name="storage">The broker's tiered storage.</param>
    /// <param name="backupId">The backup.</param>
    /// <param name="group">The partition.</param>
    /// <param name="problems">Receives sentences about corrupt manifests and missing objects.</param>
    public static async Task<(PartitionBackup? Backup, bool LacksObjects)> FindAsync(
        RemoteStorage storage,
        string backupId,
        RaftGroupId group,
        ICollection<string> problems
    )
    {
        var folder = RemoteKeys.Folder(backupId, group);
        var manifests = (await storage.Client.ListAsync(folder)).Where(static stored =>
            stored.Name.EndsWith(RemoteKeys.ManifestSuffix, StringComparison.Ordinal)
        );
        if (await storage.Client.ReadNewestAsync(folder, manifests, problems) is not var (stored, bytes))
            return default;

        // The inventory lists the folder again. A listing during an upload may have a manifest but not its objects.
        var (backup, inventory) = (
            new PartitionBackup(storage, group, stored, bytes),
            new ObjectInventory(storage, group)
        );
        await inventory.CheckAsync(backup.Manifest.Catalog.Rows);
        if (inventory.DescribeMissing() is { } missing)
            problems.Add(missing);
        return (backup, inventory.Missing.Count > 0);
    }

    /// <summary>Reads a manifest that <see cref="FindAsync"/> has found.</summary>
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
            await storage.Client.ReadEnvelopeAsync(RemoteKeys.Folder(backupId, group), manifest)
        );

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
                await ReadObjectAsync(row, static (_, _) => Task.CompletedTask);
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

    /// <summary>
    /// Visits every block in order, with the aborted transactions that have batches in the block's object.
    /// </summary>
    internal async Task ReadAllAsync(
        Func<ReadOnlyMemory<byte>, AbortedTransactions, Task> visit,
        Func<Func<Task>, Task> retry
    )
    {
        List<RemoteObject> rows = [];
        await retry(async () =>
        {
            rows.Clear();
            await foreach (var row in _objects.WalkAsync(Manifest.Catalog.Rows, static _ => true))
                rows.Add(row);
        });
        foreach (var row in rows)
            await retry(() => ReadObjectAsync(row, visit));
    }

    private async Task ReadObjectAsync(RemoteObject row, Func<ReadOnlyMemory<byte>, AbortedTransactions, Task> visit)
    {
        var footer = await _objects.ReadFooterAsync(row);
        var aborted = new AbortedTransactions(footer.Aborted);
        foreach (var block in footer.Blocks)
        {
            var payload = await _objects.ReadBlockAsync(row, block);
            try
            {
                await visit(payload.Memory, aborted);
            }
            finally
            {
                payload.Release();
            }
        }
    }
}
