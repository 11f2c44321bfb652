using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Tests.Disks;

/// <summary>
/// A disk that replaces files as Windows does where it knows nothing better: the old one goes out of the way first.
/// </summary>
internal sealed class TwoStepDisk(SimulatedDisk disk) : IDisk
{
    /// <summary>
    /// What a process finds that starts after the last one was killed between the two steps; by the name of the file
    /// that was replaced.
    /// </summary>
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
}
