using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>A disk that replaces files like the Windows fallback: it first renames the old file away.</summary>
internal sealed class TwoStepDisk(SimulatedDisk disk) : IDisk
{
    /// <summary>The disk state after a kill between the two steps, keyed by the name of the replaced file.</summary>
    public Dictionary<string, SimulatedDisk> KilledBetween { get; } = [];

    public bool ReplacesInTwoSteps => true;

    public void Rename(string from, string to)
    {
        if (disk.FileExists(to))
        {
            var aside = to + ".1.tmp";
            disk.Rename(to, aside);
            KilledBetween[to] = disk.Clone();
            disk.DeleteFile(aside);
        }

        disk.Rename(from, to);
    }

    public IDiskFile Open(string path, DiskOpenMode mode) => disk.Open(path, mode);

    public bool FileExists(string path) => disk.FileExists(path);

    public IReadOnlyList<string> ListFiles(string directory) => disk.ListFiles(directory);

    public IReadOnlyList<string> ListDirectories(string directory) => disk.ListDirectories(directory);

    public void CreateDirectory(string directory) => disk.CreateDirectory(directory);

    public void DeleteFile(string path) => disk.DeleteFile(path);

    public void DeleteDirectory(string directory) => disk.DeleteDirectory(directory);

    public void SyncDirectory(string directory) => disk.SyncDirectory(directory);

    public IDisposable? TryLock(string path) => disk.TryLock(path);

    public DiskSpace GetSpace() => disk.GetSpace();

    public FileIdentity? Identify(string path) => disk.Identify(path);
}
