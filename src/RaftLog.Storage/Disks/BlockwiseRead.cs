namespace RaftLog.Storage.Disks;

/// <summary>
/// Retries a failed read block by block. A block that still fails is unreadable, which is not evidence of corruption,
/// because the error may be transient (docs/internals/destructive-operations.md).
/// </summary>
internal static class BlockwiseRead
{
    /// <summary>Ends each message about an unreadable block.</summary>
    internal const string Advice =
        "The file may be intact, and is left unchanged. Check the disk and try again. If the error persists, see "
        + "'Read errors' in docs/operating/corruption.md";

    /// <summary>The number of attempts for each block. Each attempt on a bad sector can take seconds.</summary>
    private const int BlockAttempts = 3;

    private const int BlockBytes = IDiskFile.BlockBytes;

    /// <summary>Like <see cref="IDiskFile.Read"/>, with retries.</summary>
    /// <exception cref="DiskException">A block is unreadable. The message gives its position and the fix.</exception>
    public static int ReadOrThrow(IDiskFile file, Span<byte> buffer, long position) =>
        Read(file, buffer, position, skipsUnreadable: false, out _);

    /// <summary>
    /// Returns unreadable blocks as zeros, so that one bad sector does not hide the rest of a segment. The caller must
    /// not delete or overwrite data on the evidence of an incomplete read.
    /// </summary>
    /// <param name="position">The file position to read from.</param>
    /// <param name="isComplete">False if any block was unreadable.</param>
    public static int Read(IDiskFile file, Span<byte> buffer, long position, out bool isComplete) =>
        Read(file, buffer, position, skipsUnreadable: true, out isComplete);

    private static int Read(IDiskFile file, Span<byte> buffer, long position, bool skipsUnreadable, out bool isComplete)
    {
        isComplete = true;
        try
        {
            return file.Read(buffer, position);
        }
        catch (DiskException exception) when (exception.Failure == DiskFailure.Io)
        {
            buffer = buffer[..(int)Math.Clamp(file.Length - position, 0, buffer.Length)];
        }

        var total = 0;
        while (total < buffer.Length)
        {
            var at = position + total;
            var block = buffer.Slice(total, (int)Math.Min(BlockBytes - (at % BlockBytes), buffer.Length - total));
            if (TryReadBlock(file, block, at, out var length) is { } error)
            {
                if (!skipsUnreadable)
                    throw Unreadable(error, at);
                block.Clear();
                (length, isComplete) = (block.Length, false);
            }

            total += length;
            if (length < block.Length)
                break;
        }

        return total;
    }

    /// <summary>Returns the last error; null on success.</summary>
    private static DiskException? TryReadBlock(IDiskFile file, Span<byte> block, long position, out int length)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                length = file.Read(block, position);
                return null;
            }
            catch (DiskException exception) when (exception.Failure == DiskFailure.Io)
            {
                length = 0;
                if (attempt == BlockAttempts)
                    return exception;
            }
        }
    }

    private static DiskException Unreadable(DiskException error, long position) =>
        new(DiskFailure.Io, error.Path, $"read error at byte {position} ({error.Reason}). {Advice}", error);
}
