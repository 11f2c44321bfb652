using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

public sealed class MeasuredDiskTests
{
    [Fact]
    public void Writes_and_syncs_are_reported_once_each_and_nothing_else_is()
    {
        var observer = new Observer();
        var disk = new MeasuredDisk(new MemoryDisk(), observer, TimeProvider.System);
        disk.CreateDirectory("t-0");
        using (var file = disk.Open("t-0/1.log", DiskOpenMode.CreateNew))
        {
            file.Write("one"u8, 0);
            file.Write([new byte[] { 1 }, new byte[] { 2, 3 }], 3);
            file.SyncData();
            Assert.Equal(6, file.Length);
        }

        disk.SyncDirectory("t-0");
        disk.Rename("t-0/1.log", "t-0/2.log");
        Assert.Equal(["2.log"], disk.ListFiles("t-0"));
        Assert.Equal(["write t-0/1.log", "write t-0/1.log", "sync t-0/1.log"], observer.Seen);
    }

    [Fact]
    public void A_failed_operation_is_not_measured()
    {
        var observer = new Observer();
        var inner = new SimulatedDisk(1);
        inner.Inject(new SimulatedFault(DiskOperation.SyncData));
        using var file = new MeasuredDisk(inner, observer, TimeProvider.System).Open("a", DiskOpenMode.CreateNew);
        Assert.Throws<DiskException>(file.SyncData);
        Assert.Empty(observer.Seen);
    }

    [Fact]
    public void File_replacement_behaves_as_on_the_underlying_disk()
    {
        Assert.True(
            new MeasuredDisk(
                new TwoStepDisk(new SimulatedDisk(1)),
                new Observer(),
                TimeProvider.System
            ).ReplacesInTwoSteps
        );
        Assert.False(new MeasuredDisk(new SimulatedDisk(1), new Observer(), TimeProvider.System).ReplacesInTwoSteps);
    }

    private sealed class Observer : IDiskObserver
    {
        public List<string> Seen { get; } = [];

        public void OnWritten(string path, TimeSpan duration) => Seen.Add($"write {path}");

        public void OnSynced(string path, TimeSpan duration) => Seen.Add($"sync {path}");
    }
}
