using System.Runtime.InteropServices;

namespace RaftLog.Storage.Disks;

/// <summary>Translates .NET exceptions and system call errors into a classified <see cref="DiskException"/>.</summary>
internal static class DiskErrors
{
    public const int Eio = 5;

    private const int Enomem = 12;
    private const int Eacces = 13;
    private const int Enfile = 23;
    private const int Emfile = 24;
    private const int Enospc = 28;

    private static int WouldBlock => OperatingSystem.IsMacOS() ? 35 : 11;

    /// <summary>
    /// True for I/O exceptions that <see cref="Wrap"/> must translate. All other exceptions propagate unchanged.
    /// </summary>
    public static bool IsDiskError(Exception exception) =>
        exception is (IOException or UnauthorizedAccessException or NotSupportedException) and not DiskException;

    /// <summary>The <see cref="DiskException"/> for an exception of System.IO.</summary>
    public static DiskException Wrap(Exception exception, string path) =>
        exception switch
        {
            FileNotFoundException or DirectoryNotFoundException => new(
                DiskFailure.Access,
                path,
                "no such file or folder",
                exception
            ),
            UnauthorizedAccessException => new(DiskFailure.Access, path, "permission denied", exception),
            PathTooLongException or NotSupportedException => new(
                DiskFailure.Access,
                path,
                exception.Message,
                exception
            ),

            // .NET's message for EMFILE describes ENFILE, the system-wide limit.
            { HResult: Emfile } => new(DiskFailure.Resources, path, "Too many open files (EMFILE)", exception),
            _ => new(Classify(exception.HResult), path, exception.Message, exception),
        };

    public static DiskException FromLastError(string path, string call) =>
        FromError(Marshal.GetLastPInvokeError(), path, call);

    public static DiskException FromError(int error, string path, string call) =>
        new(ClassifyErrno(error), path, $"{call} failed: {Marshal.GetPInvokeErrorMessage(error)} (error {error})");

    /// <summary>True if the HResult means that the file is already locked.</summary>
    public static bool IsSharingViolation(int hresult) =>
        OperatingSystem.IsWindows() ? (hresult & 0xFFFF) == 32 : hresult == WouldBlock;

    public static bool IsLastErrorWouldBlock() => Marshal.GetLastPInvokeError() == WouldBlock;

    /// <summary>.NET puts the bare errno into HResult on Unix, and an HRESULT on Windows.</summary>
    public static DiskFailure Classify(int hresult)
    {
        if (!OperatingSystem.IsWindows())
            return ClassifyErrno(hresult);
        return (hresult & 0xFFFF) switch
        {
            39 or 112 or 1295 => DiskFailure.Full, // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL, ERROR_DISK_QUOTA_EXCEEDED
            // These Win32 errors mean too many open files, not enough memory, or no system resources.
            4 or 8 or 14 or 1450 => DiskFailure.Resources,
            // These Win32 errors mean that the path is missing, invalid, denied, write-protected, in use or already
            // exists.
            2 or 3 or 5 or 19 or 32 or 33 or 80 or 123 or 183 => DiskFailure.Access,
            _ => DiskFailure.Io,
        };
    }

    public static DiskFailure ClassifyErrno(int error)
    {
        if (error == (OperatingSystem.IsMacOS() ? 69 : 122))
            return DiskFailure.Full; // EDQUOT
        return error switch
        {
            Enospc => DiskFailure.Full,
            Enomem or Enfile or Emfile => DiskFailure.Resources,
            // EPERM, ENOENT, EACCES, EEXIST, EXDEV, ENOTDIR, EISDIR, EROFS, and ENOTEMPTY and ENAMETOOLONG as Linux and
            // macOS number them.
            1 or 2 or Eacces or 17 or 18 or 20 or 21 or 30 => DiskFailure.Access,
            36 or 39 when OperatingSystem.IsLinux() => DiskFailure.Access,
            63 or 66 when OperatingSystem.IsMacOS() => DiskFailure.Access,
            Eio => DiskFailure.Io,
            _ => DiskFailure.Io, // an unknown error is treated as a device failure
        };
    }
}
