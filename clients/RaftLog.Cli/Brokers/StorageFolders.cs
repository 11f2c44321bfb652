using RaftLog.Storage.Disks;
using RaftLog.Storage.Inspection;
using RaftLog.Storage.Node;

namespace RaftLog.Cli.Brokers;

/// <summary>Code shared by <c>storage verify</c> and <c>storage dump</c>.</summary>
internal static class StorageFolders
{
    /// <exception cref="CliException">The folder is not a data directory.</exception>
    internal static IDisk OpenDataDirectory(string folder)
    {
        if (IsDataDirectory(folder))
            return new PosixDisk(folder);
        var nested = Directory.Exists(folder)
            ? Directory.EnumerateDirectories(folder).Order(StringComparer.Ordinal).FirstOrDefault(IsDataDirectory)
            : null;
        throw new CliException(
            ExitCode.NotFound,
            $"{folder} is not a data directory.",
            Directory.Exists(folder)
                ? $"It does not contain {DataDirectory.MetaPath}."
                : "The directory does not exist.",
            nested is null
                ? "Specify the directory that is configured as node.dataDir."
                : $"Use the data directory inside it: {nested}"
        );
    }

    /// <summary>Detects a running broker by its exclusive lock on the lock file.</summary>
    internal static bool IsInUse(string folder)
    {
        var path = Path.Combine(folder, DataDirectory.LockPath);
        try
        {
            if (File.Exists(path))
                File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    internal static CliException CorruptionError(string folder, IEnumerable<Finding> findings)
    {
        List<Finding> corruption = [.. findings.Where(static finding => finding.IsCorruption)];
        return new CliException(
            ExitCode.Failed,
            $"{folder} is corrupt in {DisplayFormat.Count(corruption.Count, "place")}.",
            $"{corruption[0]}",
            "Back up the directory. A broker repairs a corrupt log from the other replicas; if there are none, see docs/operating/corruption.md."
        );
    }

    private static bool IsDataDirectory(string folder) =>
        File.Exists(Path.Combine(folder, DataDirectory.MetaPath))
        || File.Exists(Path.Combine(folder, StateJournal.Path));
}
