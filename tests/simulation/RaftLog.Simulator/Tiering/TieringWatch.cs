using RaftLog.Records;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;
using RaftLog.Simulator.Claims;
using RaftLog.Storage.Objects;

namespace RaftLog.Simulator.Tiering;

/// <summary>
/// Makes the object store fail, hang, repeat requests and apply them late, and checks the objects in it.
/// </summary>
internal sealed class TieringWatch(
    World world,
    TieringSwarm swarm,
    Network network,
    Clients clients,
    IReadOnlyList<RaftGroupId> groups
)
{
    private const int LateMsMax = 3000;

    /// <summary>
    /// The delay that each earlier read can cause. Loads take turns, a read needs pages, a footer and a block, and
    /// each load can wait a second for room in a small cache.
    /// </summary>
    private const int EarlierReadMsMax = 4000;

    /// <summary>The groups that reported a loss of committed entries, which may have included catalogs.</summary>
    private readonly HashSet<int> _givenUp = [];

    internal TieringWatch Start()
    {
        swarm.Store.Intercept = RunAsync;
        swarm.Store.CorruptsRead = () => !network.IsHealed && world.Random.Chance(swarm.FaultChance);
        return this;
    }

    internal void GiveUp(int group) => _givenUp.Add(group);

    /// <summary>After healing, requires a complete backup without orphans, and reads every retained offset.</summary>
    internal void Check(Func<int, Func<bool>, bool> runUntil, Func<RaftGroupId, CommittedPrefixesAgree> history)
    {
        var problem = "";
        var limitMs = LateMsMax + (int)(swarm.Options.LongDelay * 2).TotalMilliseconds;
        if (
            !runUntil(limitMs, () =>
                (problem = string.Concat(Leaders().Select(led => Difference(led.Partition)))).Length == 0
            )
        )
            throw new ViolationException("BackupCatchesUp", problem);
        RequireListedObjects();
        foreach (var (node, partition) in Leaders())
        {
            var read = World.Start(node, () => ReadAllAsync(partition, history(partition.Id)));
            if (!runUntil(limitMs + (clients.PendingRemoteReads * EarlierReadMsMax), () => read.IsCompleted))
                throw new ViolationException("RetainedOffsetsAreReadable", $"reading {partition.Id} does not end");
            read.GetAwaiter().GetResult();
        }
    }

    private IEnumerable<(Node Node, Partition Partition)> Leaders() =>
        from id in groups
        let node = clients.Leader(id.Partition)
        where node is not null && !_givenUp.Contains(id.Partition) && !node.IsCorruptionExpected[id.Partition]
        select (node, node.Partitions[id.Partition]);

    private Task RunAsync(ObjectOperation operation, Action effect, CancellationToken timeout)
    {
        var response = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        timeout.Register(() => response.TrySetCanceled(timeout));
        var isFaulty = !network.IsHealed && world.Random.Chance(swarm.FaultChance);
        var (applies, responds) = (!isFaulty || world.Random.Chance(0.5), !isFaulty || world.Random.Chance(0.7));
        var fails = !applies || (isFaulty && world.Random.Chance(0.5));
        world.Note("store", (long)operation, applies ? 1 : 0, responds ? 1 : 0, fails ? 1 : 0);
        world.At(World.Ms(world.Random.Next(8)), () =>
        {
            if (applies)
                Apply();
            if (responds && fails)
                response.TrySetException(new ObjectStoreException("Injected."));
            else if (responds)
                response.TrySetResult();
        });
        if (isFaulty && operation is ObjectOperation.Put or ObjectOperation.Delete && world.Random.Chance(0.5))
        {
            world.Statistics.Sometimes(applies ? "tiering: request repeated" : "tiering: request applied late");
            world.At(World.Ms(world.Random.Next(LateMsMax)), Apply);
        }

        return response.Task;

        void Apply()
        {
            effect();
            world.Statistics.Sometimes($"tiering: {operation}");
            if (operation == ObjectOperation.Delete)
                RequireListedObjects();
        }
    }

    /// <summary>
    /// Checks the newest manifests, and the catalogs of the leaders that no later manifest has superseded.
    /// </summary>
    private void RequireListedObjects()
    {
        foreach (var (_, partition) in Leaders())
        {
            var manifest = NewestManifest(partition.Id).Content;
            Listed(partition.Id, manifest?.Catalog.Rows ?? []);
            if (partition.Status.LeaderEpoch >= manifest?.Term)
                Listed(partition.Id, partition.Tiering.Catalog.Rows);
        }
    }

    private List<string> Listed(RaftGroupId group, IEnumerable<RemoteObject> rows)
    {
        List<string> keys = [];
        foreach (var row in rows)
        {
            keys.Add(row.KeyIn(group));
            if (!swarm.Store.Objects.TryGetValue(keys[^1], out var content))
                throw new ViolationException("ListedObjectsExist", $"{keys[^1]} is missing");
            if (row.IsPage)
                keys.AddRange(Listed(group, RemoteFormat.Decode(RemoteKind.Page, content, RemoteObject.ReadRows)));
        }

        return keys;
    }

    private IEnumerable<string> Stored(RaftGroupId group)
    {
        var folder = RemoteKeys.Folder(TieringSwarm.BackupId, group);
        return swarm.Store.Objects.Keys.Where(key => key.StartsWith(folder, StringComparison.Ordinal));
    }

    private (string? Key, PartitionManifest? Content) NewestManifest(RaftGroupId group) =>
        Stored(group)
            .Where(static key => key.EndsWith(RemoteKeys.ManifestSuffix, StringComparison.Ordinal))
            .Max(StringComparer.Ordinal)
            is { } newest
            ? (newest, PartitionManifest.Read(swarm.Store.Objects[newest]))
            : default;

    private string Difference(Partition partition)
    {
        var (key, manifest) = NewestManifest(partition.Id);
        if (manifest?.EndOffset != partition.Status.LastStableOffset)
            return $"{partition.Id} is backed up to {manifest?.EndOffset} of {partition.Status.LastStableOffset}: {partition.Tiering.Status}; ";
        return
            Stored(partition.Id)
                .Where(each => each != key)
                .Except(Listed(partition.Id, manifest.Catalog.Rows))
                .Where(each => !IsExpiringPage(each, partition.Status.LogStartOffset))
                .Min(StringComparer.Ordinal)
                is { } orphan
            ? $"{orphan} outlasts the sweeps: {partition.Tiering.Status}; "
            : "";
    }

    /// <summary>A replaced page stays until its last row has expired, because a rollback may need it.</summary>
    private bool IsExpiringPage(string key, Offset logStart) =>
        key.EndsWith(RemoteKeys.PageSuffix, StringComparison.Ordinal)
        && RemoteObject.RowsOf(swarm.Store.Objects[key]) is var rows
        && rows[0].Start.Offset <= logStart
        && logStart < rows[^1].End.Offset;

    private async Task ReadAllAsync(Partition partition, CommittedPrefixesAgree committed)
    {
        if (partition.Tiering.Catalog.Rows.Any(static row => row.IsPage))
            world.Statistics.Sometimes("tiering: catalog with pages");
        for (var next = partition.Status.LogStartOffset; next < partition.Replica.Store.FirstOffset; )
        {
            var read = await partition.Tiering.ReadAsync(next, 4000, atLeastOne: true, onlyStable: false);
            using var batches = read.Batches
                ?? throw new ViolationException(
                    "RetainedOffsetsAreReadable",
                    $"{partition.Id} at {next}: {read.Status}"
                );
            foreach (var batch in batches.Batches)
            {
                var header = new RecordBatchHeader(batch.Span);
                if (
                    header.BaseOffset > next
                    || !committed.Holds(header.BaseOffset, header.Crc)
                    || partition.EpochAt(header.BaseOffset).Value != header.PartitionLeaderEpoch
                )
                    throw new ViolationException(
                        "RetainedOffsetsAreReadable",
                        $"{partition.Id} has a wrong batch or epoch at {next}"
                    );
                world.Statistics.Sometimes("tiering: evicted batch read back");
                next = header.LastOffset + 1;
            }
        }
    }
}
