namespace RaftLog.Storage.Disks;

/// <summary>Measures files. Methods block.</summary>
internal static class DiskExtensions
{
    /// <summary>Returns null if the file is missing or cannot be opened.</summary>
    internal static long? TryGetLength(this IDisk disk, string path)
    {
        try
        {
            using var file = disk.Open(path, DiskOpenMode.Read);
            return file.Length;
        }
        catch (DiskException)
        {
            return null;
        }
    }
}
