using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

public sealed class PosixDiskTests
{
    [Fact]
    public void New_directories_are_private()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no file modes");
            return;
        }

        using var folder = new TemporaryFolder();
        var disk = new PosixDisk(Path.Combine(folder.Path, "data"));

        disk.CreateDirectory("orders-0");

        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Assert.Equal(OwnerOnly, File.GetUnixFileMode(disk.Root));
        Assert.Equal(OwnerOnly, File.GetUnixFileMode(Path.Combine(disk.Root, "orders-0")));
    }

    [Fact]
    public void A_failed_lookup_is_not_a_missing_file()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Symbolic links need a privilege on Windows");
        using var folder = new TemporaryFolder();
        var disk = new PosixDisk(folder.Path);
        File.CreateSymbolicLink(Path.Combine(folder.Path, "loop"), "loop");

        Assert.Throws<DiskException>(() => disk.FileExists("loop/file"));
        Assert.False(disk.FileExists("missing/file"));
    }
}
