namespace RaftLog.Primitives;

/// <summary>Classifies the errors of stdout and stderr, for the broker and the CLI.</summary>
public static class StreamErrors
{
    /// <summary>
    /// True for the exceptions of a failed write to a standard stream. .NET reports EBADF as
    /// <see cref="UnauthorizedAccessException"/>, and EFBIG as <see cref="ArgumentOutOfRangeException"/>.
    /// </summary>
    public static bool IsWriteFailure(Exception exception) =>
        exception
            is IOException
                or UnauthorizedAccessException
                or ObjectDisposedException
                or ArgumentOutOfRangeException;
}
