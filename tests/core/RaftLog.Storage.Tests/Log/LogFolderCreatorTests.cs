using RaftLog.Simulation;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

public sealed class LogFolderCreatorTests
{
    private readonly SimulatedDisk _disk = new(seed: 1);
    private readonly LogFolderCreator _folders;
    private int _rootSyncs;

    public LogFolderCreatorTests()
    {
        _folders = new LogFolderCreator(_disk);
        _disk.BeforeChange = (operation, path) =>
            _rootSyncs += operation == DiskOperation.SyncDirectory && path.Length == 0 ? 1 : 0;
    }

    [Fact]
    public void Folders_made_ahead_become_durable_by_one_sync()
    {
        foreach (var name in (string[])["a", "b", "c"])
            _folders.Prepare(name);
        foreach (var name in (string[])["a", "b", "c"])
            _folders.Create(name);

        Assert.Equal(1, _rootSyncs);
        Assert.All(_disk.EnumerateCrashStates(100), state => Assert.Equal(["a", "b", "c"], state.ListDirectories("")));
    }

    [Fact]
    public void A_folder_made_after_the_sync_gets_one_of_its_own()
    {
        _folders.Prepare("a");
        _folders.Create("a");
        _folders.Prepare("b");
        _folders.Create("b");
        _folders.Create("c");

        Assert.All(_disk.EnumerateCrashStates(100), state => Assert.Equal(["a", "b", "c"], state.ListDirectories("")));
    }

    [Fact]
    public void A_deleted_folder_is_recreated()
    {
        _folders.Prepare("a");
        _disk.Rename("a", "b");
        _folders.Forget("a");
        _folders.Create("a");

        Assert.All(_disk.EnumerateCrashStates(100), state => Assert.Contains("a", state.ListDirectories("")));
    }
}
