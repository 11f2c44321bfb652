namespace RaftLog.Storage.Disks;

/// <summary>
/// Works around operations that Windows, unlike POSIX, rejects or defers while a file is open. The handle may belong to
/// RaftLog, a virus scanner or an indexer. There is no notification when the handle closes, so such operations are
/// retried until a timeout.
/// </summary>
internal static class WindowsFiles
{
    private const int AccessDenied = 5;
    private const int SharingViolation = 32;

    /// <summary>
    /// Equals <c>SegmentNames.TemporarySuffix</c>, so that log recovery deletes such files after a crash.
    /// </summary>
    private const string AsideSuffix = ".tmp";

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(5);

    private static int _asides;

    /// <summary>Renames a folder or a file. An existing target file is replaced.</summary>
    public static void Rename(string source, string target)
    {
        if (Directory.Exists(source))
        {
            Retry(AccessDenied, () => Directory.Move(source, target));
            return;
        }

        if (TryReplace(source, target))
            return;
        try
        {
            Retry(SharingViolation, () => File.Move(source, target, overwrite: true));
        }
        catch (UnauthorizedAccessException) when (File.Exists(target))
        {
            // The target is open, and on this file system it must be moved aside first.
            ReplaceInTwoSteps(source, target);
        }
    }

    /// <summary>
    /// Moves the target aside, then renames the source. A crash between the two steps leaves no target file. The file's
    /// owner must then complete the rename at the next startup (<see cref="IDisk.ReplacesInTwoSteps"/>).
    /// </summary>
    internal static void ReplaceInTwoSteps(string source, string target)
    {
        var aside = MoveAside(target);
        try
        {
            Retry(AccessDenied, () => File.Move(source, target));
        }
        catch
        {
            RunBestEffort(() => File.Move(aside, target));
            throw;
        }

        RunBestEffort(() => File.Delete(aside));
    }

    /// <summary>Deletes a file if it exists. The name is reusable on return, even if the file is still open.</summary>
    /// <remarks>
    /// Since Windows 10, NTFS frees the name immediately. Elsewhere the name stays in use until the last handle closes,
    /// and a file opened under that name in the meantime is deleted too. The file is therefore renamed first.
    /// </remarks>
    public static void Delete(string path)
    {
        if (!File.Exists(path))
            return;
        var aside = IsAside(path) ? path : MoveAside(path);
        RunBestEffort(() => File.Delete(aside));
    }

    /// <summary>
    /// True if the path names a file that was moved aside. Such a file remains if it could not be deleted. It is
    /// garbage once the replace or delete has completed.
    /// </summary>
    public static bool IsAside(string path)
    {
        if (!path.EndsWith(AsideSuffix, StringComparison.Ordinal))
            return false;
        var numbered = path.AsSpan(0, path.Length - AsideSuffix.Length);
        var number = numbered[(numbered.LastIndexOf('.') + 1)..];
        return number.Length > 0 && number.Length < numbered.Length - 1 && !number.ContainsAnyExceptInRange('0', '9');
    }

    /// <summary>Opens a file, retrying while another process briefly holds it exclusively.</summary>
    public static T Open<T>(Func<T> open)
    {
        T? opened = default;
        Retry(SharingViolation, () => opened = open());
        // opened has been set: otherwise the call above would have thrown.
        return opened!;
    }

    private static string MoveAside(string path)
    {
        string aside;
        do aside = $"{path}.{Interlocked.Increment(ref _asides)}{AsideSuffix}";
        while (File.Exists(aside)); // skip leftovers that an earlier run could not delete
        Retry(AccessDenied, () => File.Move(path, aside));
        return aside;
    }

    private static bool TryReplace(string source, string target)
    {
        var deadline = Environment.TickCount64 + (long)RetryTimeout.TotalMilliseconds;
        while (!WindowsCalls.TryReplace(source, target, out var error))
        {
            if (error is not (AccessDenied or SharingViolation) || Environment.TickCount64 >= deadline)
                return false;
            Thread.Sleep(RetryBackoff);
        }

        return true;
    }

    /// <summary>
    /// Runs a best-effort cleanup. Errors are ignored, because the caller's outcome is already decided.
    /// </summary>
    private static void RunBestEffort(Action action)
    {
        try
        {
            Retry(AccessDenied, action);
        }
        catch (Exception e) when (DiskErrors.IsDiskError(e))
        {
            // The moved file remains until the next startup.
        }
    }

    private static void Retry(int retriableError, Action action)
    {
        var deadline = Environment.TickCount64 + (long)RetryTimeout.TotalMilliseconds;
        while (true)
        {
            try
            {
                action();
                return;
            }
            catch (Exception e)
                when (e is IOException or UnauthorizedAccessException
                    && IsRetriable(e.HResult, retriableError)
                    && Environment.TickCount64 < deadline
                )
            {
                Thread.Sleep(RetryBackoff);
            }
        }
    }

    private static bool IsRetriable(int hresult, int retriableError) =>
        (hresult & 0xFFFF) is var error && (error == SharingViolation || error == retriableError);
}
