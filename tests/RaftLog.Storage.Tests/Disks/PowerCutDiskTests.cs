using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

public sealed class PowerCutDiskContractTests : DiskContractTests, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly PowerCutDisk _disk;

    public PowerCutDiskContractTests() => _disk = new PowerCutDisk(Path.Combine(_folder.Path, "root"));

    protected override IDisk Disk => _disk;

    public void Dispose()
    {
        _disk.Dispose();
        _folder.Dispose();
    }
}

/// <summary>The data that a power cut loses, and the data that must survive.</summary>
public sealed class PowerCutDiskTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly PowerCutDisk _disk;

    public PowerCutDiskTests() => _disk = new PowerCutDisk(Root);

    private string Root => Path.Combine(_folder.Path, "root");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Synced_bytes_survive_and_later_bytes_are_lost()
    {
        var file = Create("a");
        file.Write([1, 2, 3, 4], 0);
        file.SyncData();
        file.Write([9], 1);
        file.Write([5, 6], 4);

        _disk.Cut(keep: null);

        Assert.Equal([1, 2, 3, 4], Content("a"));
    }

    [Fact]
    public void An_unsynced_truncation_is_reverted()
    {
        var file = Create("a");
        file.Write([1, 2, 3, 4], 0);
        file.SyncData();
        file.SetLength(1);
        file.Write([7, 7, 7], 1);
        file.SetLength(100);

        _disk.Cut(keep: null);

        Assert.Equal([1, 2, 3, 4], Content("a"));
    }

    [Fact]
    public void Overwritten_data_reverts_to_the_last_fsync()
    {
        var file = Create("a");
        file.Write([1], 0);
        file.SyncData();
        file.Write([2], 0);
        file.Write([3], 0);
        file.SyncData();
        file.Write([4], 0);

        _disk.Cut(keep: null);

        Assert.Equal([3], Content("a"));
    }

    [Fact]
    public void A_directory_entry_is_lost_unless_its_folder_was_synced()
    {
        _disk.CreateDirectory("kept/lost");
        _disk.SyncDirectory("");
        Create("kept/a");
        _disk.SyncDirectory("kept");
        CreateUnsynced("kept/b");
        CreateUnsynced("c");

        _disk.Cut(keep: null);

        // The folder "lost" was created before its parent "kept" was synced.
        Assert.Equal(["kept", "kept/a", "kept/lost"], Names());
    }

    [Fact]
    public void A_lost_folder_loses_all_its_content()
    {
        _disk.CreateDirectory("lost");
        Create("lost/a");

        _disk.Cut(keep: null);

        Assert.Empty(Names());
    }

    [Fact]
    public void Deleted_and_replaced_files_come_back_with_their_synced_bytes()
    {
        Create("a", 1);
        Create("b", 2);
        Create("c", 3);
        var unsynced = _disk.Open("a", DiskOpenMode.ReadWrite);
        unsynced.Write([8], 0);
        _disk.DeleteFile("a");
        _disk.Rename("b", "c");
        CreateUnsynced("a");

        _disk.Cut(keep: null);

        Assert.Equal(["a", "b", "c"], Names());
        Assert.Equal(
            [
                [1],
                [2],
                [3],
            ],
            [Content("a"), Content("b"), Content("c")]
        );
    }

    [Fact]
    public void A_deleted_folder_comes_back_unless_that_was_synced()
    {
        foreach (var folder in (string[])["x", "y"])
        {
            _disk.CreateDirectory(folder);
            Create(folder + "/a", 1);
        }

        _disk.SyncDirectory("");
        _disk.DeleteDirectory("x");
        _disk.SyncDirectory("");
        _disk.DeleteDirectory("y");

        _disk.Cut(keep: null);

        Assert.Equal(["y", "y/a"], Names());
    }

    [Fact]
    public void Files_in_a_renamed_folder_are_followed()
    {
        _disk.CreateDirectory("x");
        _disk.SyncDirectory("");
        var file = Create("x/a", 1);
        _disk.Rename("x", "y");
        _disk.SyncDirectory("");
        file.Write([2], 0);

        _disk.Cut(keep: null);

        Assert.Equal(["y", "y/a"], Names());
        Assert.Equal([1], Content("y/a"));
    }

    /// <summary>
    /// Creates, replaces, deletes and syncs files in many folders concurrently, as flusher threads do.
    /// </summary>
    [Fact]
    public void Folders_can_be_synced_concurrently()
    {
        Parallel.For(0, 8, i =>
        {
            var folder = $"f{i}";
            _disk.CreateDirectory(folder);
            _disk.SyncDirectory("");
            for (var j = 0; j < 50; j++)
            {
                using (var file = _disk.Open($"{folder}/{j}.tmp", DiskOpenMode.CreateNew))
                    file.SyncData();
                _disk.Rename($"{folder}/{j}.tmp", $"{folder}/{j}");
                _disk.SyncDirectory(folder);
                if (j > 0)
                    _disk.DeleteFile($"{folder}/{j - 1}");
            }
        });

        _disk.Cut(keep: null);

        // The last deletion of each was not synced.
        Assert.Equal(Enumerable.Range(0, 8).SelectMany(i => (string[])[$"f{i}", $"f{i}/48", $"f{i}/49"]), Names());
    }

    [Fact]
    public void Nothing_is_lost_without_a_power_cut()
    {
        CreateUnsynced("a");

        _disk.Dispose();

        Assert.Equal(["a"], Names());
    }

    [Fact]
    public void An_ignored_fsync_loses_its_data()
    {
        using var disk = new PowerCutDisk(Path.Combine(_folder.Path, "lying"), (path, syncs) =>
            path == "a" && syncs > 0
        );
        foreach (var name in (string[])["a", "b"])
        {
            var file = disk.Open(name, DiskOpenMode.CreateNew);
            file.Write([1], 0);
            file.SyncData();
            file.Write([2], 1);
            file.SyncData();
        }

        disk.SyncDirectory("");
        disk.Cut(keep: null);

        Assert.Equal(
            [1, 2],
            ((string[])["a", "b"]).Select(n => (int)new FileInfo(Path.Combine(_folder.Path, "lying", n)).Length)
        );
    }

    /// <summary>
    /// Each sector has either its synced or its last written content. Both occur in one file, and synced sectors never
    /// change.
    /// </summary>
    [Fact]
    public void A_partial_power_cut_keeps_whole_sectors()
    {
        var file = Create("a");
        file.Write(Filled(64 * 512, 1), 0);
        file.SyncData();
        file.Write(Filled(32 * 512, 2), 16 * 512);
        file.Write(Filled(32 * 512, 3), 64 * 512);

        _disk.Cut(new Random(1));

        var content = Content("a");
        var sectors = content.Chunk(512).Select(s => s.Distinct().Single()).ToList();
        Assert.All(sectors[..16], b => Assert.Equal(1, b));
        Assert.Equal([1, 2], sectors[16..48].Distinct().Order().Select(b => (int)b));
        Assert.All(sectors[48..64], b => Assert.Equal(1, b));
        Assert.Equal([0, 3], sectors[64..].Distinct().Order().Select(b => (int)b));
    }

    private IDiskFile Create(string path, params byte[] content)
    {
        var file = CreateUnsynced(path);
        file.Write(content, 0);
        file.SyncData();
        _disk.SyncDirectory(DiskPath.DirectoryOf(path));
        return file;
    }

    private IDiskFile CreateUnsynced(string path) => _disk.Open(path, DiskOpenMode.CreateNew);

    private static byte[] Filled(int count, byte value)
    {
        var bytes = new byte[count];
        Array.Fill(bytes, value);
        return bytes;
    }

    private byte[] Content(string path) => File.ReadAllBytes(Path.Combine(Root, path));

    private string[] Names() =>
        [
            .. Directory
                .GetFileSystemEntries(Root, "*", SearchOption.AllDirectories)
                .Select(e => Path.GetRelativePath(Root, e))
                .Order(StringComparer.Ordinal),
        ];
}
