using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>The kernel rejects the fsync of a pipe, which stands in for a failing disk.</summary>
public sealed class FileSyncTests : IDisposable
{
    private const int Eintr = 4;
    private const int Eio = 5;
    private const int Enospc = 28;

    private readonly TemporaryFolder _folder;
    private readonly AnonymousPipeServerStream _pipe;

    public FileSyncTests()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no fsync.");
        (_folder, _pipe) = (new(), new(PipeDirection.Out));
    }

    public void Dispose()
    {
        _pipe.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void A_failed_sync_throws()
    {
        using var pipe = OpenPipe();

        Assert.Throws<DiskException>(() => FileSync.SyncAll(pipe, "pipe"));
        Assert.Throws<DiskException>(() => FileSync.SyncData(pipe, "pipe"));
    }

    [Fact]
    public void A_directory_can_be_synced()
    {
        using var directory = OpenDirectory();

        FileSync.SyncAll(directory, _folder.Path);

        directory.Close();
        Assert.ThrowsAny<ObjectDisposedException>(() => FileSync.SyncAll(directory, _folder.Path));
    }

    [Theory]
    [InlineData(Eio)]
    [InlineData(Enospc)]
    public void A_failed_F_FULLFSYNC_throws_although_fsync_would_succeed(int error)
    {
        using var directory = OpenDirectory();

        var failure = Assert.Throws<DiskException>(() => FileSync.FullFSync(directory, "a", Returning(error, 0)));

        Assert.Contains("F_FULLFSYNC", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_interrupted_F_FULLFSYNC_is_retried_and_needs_no_fsync()
    {
        using var pipe = OpenPipe();

        FileSync.FullFSync(pipe, "pipe", Returning(Eintr, Eintr, 0));
    }

    [Theory]
    [InlineData(22)] // EINVAL
    [InlineData(25)] // ENOTTY
    [InlineData(45)] // ENOTSUP
    [InlineData(102)] // EOPNOTSUPP
    public void Without_F_FULLFSYNC_the_result_of_fsync_counts(int error)
    {
        using var directory = OpenDirectory();
        using var pipe = OpenPipe();

        FileSync.FullFSync(directory, _folder.Path, Returning(error));
        var failure = Assert.Throws<DiskException>(() => FileSync.FullFSync(pipe, "pipe", Returning(error)));

        Assert.StartsWith("pipe: fsync failed", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>A system call that sets each errno in turn, and succeeds for 0.</summary>
    private static Func<SafeFileHandle, int> Returning(params int[] errors)
    {
        var remaining = new Queue<int>(errors);
        return _ =>
        {
            var error = remaining.Dequeue();
            Marshal.SetLastPInvokeError(error);
            return error == 0 ? 0 : -1;
        };
    }

    private SafeFileHandle OpenPipe() => new(_pipe.SafePipeHandle.DangerousGetHandle(), ownsHandle: false);

    private SafeFileHandle OpenDirectory() =>
        new(PosixCalls.Open(_folder.Path, PosixCalls.OpenDirectoryFlags), ownsHandle: true);
}
