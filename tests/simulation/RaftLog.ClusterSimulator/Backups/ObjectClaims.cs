using System.Globalization;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;

namespace RaftLog.ClusterSimulator.Backups;

/// <summary>Checks which objects are deleted, and which are left.</summary>
internal static class ObjectClaims
{
    /// <summary>
    /// The copies of the metadata, or history records, that a running cluster writes in two delete delays.
    /// </summary>
    private const int RecentCopiesMax = 16;

    /// <summary>Fails the run if the catalog or the backup of a protected cluster lists an object.</summary>
    internal static void CheckDeletion(IEnumerable<ModelCluster> clusters, string key, string deleter)
    {
        if (key.Split('/') is not [_, "topics", _, var index, var name])
            return;
        var partition = int.Parse(index, CultureInfo.InvariantCulture);
        var isManifest = RemoteKeys.IsManifest(name);
        var offset = new Offset(long.Parse(name.Split('-')[1], CultureInfo.InvariantCulture));
        foreach (var cluster in clusters.Where(static each => !each.IsUnprotected))
        {
            var manifests = cluster
                .Groups.Where(group => group.Partition == partition)
                .Select(group => cluster.Bucket.FindManifest(cluster.BackupId ?? "", group))
                .OfType<(string Key, Listing Listing)>();
            var isNeeded = isManifest
                ? manifests.Any(each => each.Key == key)
                : cluster
                    .Catalogs.Where(each => each.Group.Partition == partition)
                    .Concat(manifests.Select(static each => each.Listing))
                    .Any(listing => cluster.Bucket.Walk(listing, offset).Any(each => each.Key == key));
            if (isNeeded)
                cluster.Bucket.World.Fail("NeededObjectsStay", $"{deleter} deletes {key}, which {cluster.Name} needs");
        }
    }

    /// <summary>Returns an object that the bucket's only cluster does not need; null if there is none.</summary>
    internal static string? FindGarbage(ModelCluster cluster)
    {
        var (bucket, own) = (cluster.Bucket, cluster.BackupId ?? "");
        var needed = cluster
            .Catalogs.SelectMany(listing => bucket.Walk(listing with { Start = Offset.Zero }))
            .Select(static each => each.Key)
            .Concat(cluster.Groups.Select(group => bucket.FindManifest(own, group)?.Key).OfType<string>())
            .ToHashSet();
        var folders = needed.Select(Bucket.FolderOf).Append(own).ToHashSet();
        foreach (var keys in bucket.Keys.GroupBy(static key => (Folder: Bucket.FolderOf(key), Kind: key.Split('/')[1])))
        {
            var garbage = keys.Key.Kind switch
            {
                _ when !folders.Contains(keys.Key.Folder) => keys,
                "topics" => keys.Except(needed).Where(key => !MayHoldLostRecords(key) && !IsExpiringPage(key)),
                "metadata" or "history" => keys.Skip(RecentCopiesMax),
                _ => [],
            };
            if (garbage.FirstOrDefault() is { } key)
                return key;
        }

        return null;

        bool IsExpiringPage(string key) => cluster.Catalogs.Any(listing => bucket.IsExpiringPage(key, listing));

        // The leader keeps the term of an object that ends after that term, or has no readable end (ADR 0035).
        bool MayHoldLostRecords(string key) =>
            bucket.Keys.Any(each =>
                Path.GetDirectoryName(each) == Path.GetDirectoryName(key)
                && each.EndsWith(".log", StringComparison.Ordinal)
                && !needed.Contains(each)
                && (!bucket.IsIntact(each) || EndsAfterItsTerm(cluster, each))
                && RemoteKeys.TermOf(Path.GetFileName(each)) >= RemoteKeys.TermOf(Path.GetFileName(key))
            );
    }

    /// <summary>True for an object with records that the log lacks, such as those of a copy of the cluster.</summary>
    private static bool EndsAfterItsTerm(ModelCluster cluster, string key)
    {
        var term = RemoteKeys.TermOf(Path.GetFileName(key));
        var end = ObjectFooter.Find(cluster.Bucket.Store.Objects[key])?.Blocks[^1].End.Offset;
        return cluster
            .Groups.Where(group =>
                key.StartsWith(RemoteKeys.Folder(Bucket.FolderOf(key), group), StringComparison.Ordinal)
            )
            .Select(cluster.Find)
            .OfType<Partition>()
            .SelectMany(static each => each.Tiering.Catalog.EpochsWith(each.Replica.Store.Epochs).Rows.ToArray())
            .Any(row => row.Term > term && row.StartOffset < end);
    }
}
