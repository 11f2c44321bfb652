namespace RaftLog.Storage.Tests.Disks;

/// <summary>A folder for one test, deleted afterwards.</summary>
internal sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("raftlog-storage-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
