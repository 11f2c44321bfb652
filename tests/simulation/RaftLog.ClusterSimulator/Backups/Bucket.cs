using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Backups;

/// <summary>Catalog rows of one partition, of which those below the log start offset do not count.</summary>
internal sealed record Listing(RaftGroupId Group, IReadOnlyList<RemoteObject> Rows, Offset Start);

/// <summary>The object store that all clusters share, and the checker's record of what they wrote to it.</summary>
internal sealed class Bucket(World world, RemoteStorageOptions options)
{
    private readonly Dictionary<string, RemoteObject[]> _pages = [];
    private readonly Dictionary<string, (string Key, PartitionManifest Content)> _manifests = [];
    private HashSet<string> _corrupt = [];

    /// <summary>Raised with a key, and the name of the cluster or person that deletes the object.</summary>
    internal event Action<string, string>? Deleting;

    internal World World => world;

    internal RemoteStorageOptions Options => options;

    /// <summary>The number of requests so far.</summary>
    internal long Requests { get; set; }

    internal MemoryObjectStore Store { get; } = new();

    internal List<string> Keys => [.. Store.Objects.Keys.Order(StringComparer.Ordinal)];

    /// <summary>The backup ids that have objects.</summary>
    internal List<string> Folders => [.. Keys.Select(FolderOf).Distinct()];

    internal static string FolderOf(string key) => key[..key.IndexOf('/', StringComparison.Ordinal)];

    internal static bool Is(string key, string suffix) => key.EndsWith(suffix, StringComparison.Ordinal);

    /// <summary>Returns a bucket with the same objects, in which a cluster affects no other cluster.</summary>
    internal Bucket Copy()
    {
        var copy = new Bucket(world, options) { _corrupt = [.. _corrupt] };
        foreach (var (key, content) in Store.Objects)
            copy.Store.Objects[key] = content;
        foreach (var (key, rows) in _pages)
            copy._pages[key] = rows;
        return copy;
    }

    internal void Put(string key, byte[] content, string writer)
    {
        world.Note($"{writer} puts {key}");
        Store.Objects[key] = content;
        _corrupt.Remove(key);
        if (Is(key, RemoteKeys.PageSuffix))
            _pages[key] = RemoteFormat.Decode(RemoteKind.Page, content, RemoteObject.ReadRows);
        var folder = key[..(key.LastIndexOf('/') + 1)];
        var newest = _manifests.GetValueOrDefault(folder).Key ?? "";
        if (
            Is(key, RemoteKeys.ManifestSuffix)
            && (string.CompareOrdinal(key, newest) > 0 || !Store.Objects.ContainsKey(newest))
        )
            _manifests[folder] = (key, PartitionManifest.Read(content));
    }

    internal void Delete(string key, string deleter)
    {
        world.Note($"{deleter} deletes {key}");
        if (Store.Objects.ContainsKey(key))
            Deleting?.Invoke(key, deleter);
        Store.Objects.TryRemove(key, out _);
    }

    internal void Corrupt(string key, int position)
    {
        byte[] content = [.. Store.Objects[key]];
        content[position % content.Length] ^= (byte)(_corrupt.Add(key) ? 1 : 0);
        Store.Objects[key] = content;
    }

    internal bool IsIntact(string key) => Store.Objects.ContainsKey(key) && !_corrupt.Contains(key);

    /// <summary>Returns the last manifest that was written for a partition, unless it is lost.</summary>
    internal (string Key, Listing Listing)? FindManifest(string backupId, RaftGroupId group) =>
        _manifests.TryGetValue(RemoteKeys.Folder(backupId, group), out var found) && IsIntact(found.Key)
            ? (found.Key, new Listing(group, found.Content.Catalog.Rows, found.Content.LogStart))
            : null;

    /// <summary>True for a partition's page that covers its log start. An older catalog may list it.</summary>
    internal bool IsExpiringPage(string key, Listing listing) =>
        key.StartsWith(RemoteKeys.Folder(FolderOf(key), listing.Group), StringComparison.Ordinal)
        && _pages.GetValueOrDefault(key) is [var first, ..] rows
        && first.Start.Offset <= listing.Start
        && listing.Start < rows[^1].End.Offset;

    /// <summary>Enumerates the listed objects and pages, also those within a lost page.</summary>
    internal IEnumerable<(RemoteObject Row, string Key)> Walk(Listing listing, Offset? at = null)
    {
        foreach (var row in listing.Rows)
        {
            if (row.End.Offset <= listing.Start || (at is { } offset && !row.Overlaps(offset, offset + 1)))
                continue;
            var key = row.KeyIn(listing.Group);
            yield return (row, key);
            if (!row.IsPage)
                continue;
            var rows = Array.ConvertAll(_pages[key], child => child.InheritedFrom(row.Topic));
            foreach (var child in Walk(listing with { Rows = rows }, at))
                yield return child;
        }
    }
}
