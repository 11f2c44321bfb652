namespace RaftLog.Storage.Disks;

/// <summary>
/// Retries a failed read block by block, so that one bad disk block does not fail the whole read. An unreadable block
/// is returned as zeros, which fail validation like any other corruption.
/// </summary>
internal static class BlockwiseRead
{
    private const int BlockBytes = IDiskFile.BlockBytes;

    /// <summary>Like <see cref="IDiskFile.Read"/>, but tolerates bad blocks.</summary>
    /// <param name="file">The file.</param>
    /// <param name="buffer">The destination.</param>
    /// <param name="position">The file position to read from.</param>
    /// <param name="isComplete">False if any block was unreadable.</param>
    public static int Read(IDiskFile file, Span<byte> buffer, long position, out bool isComplete)
    {
        isComplete = true;
        try
        {
            return file.Read(buffer, position);
        }
        catch (DiskException exception) when (exception.Failure == DiskFailure.Io)
        {
            return ReadBlocks(
                file,
                buffer[..(int)Math.Clamp(file.Length - position, 0, buffer.Length)],
                position,
                out isComplete
            );
        }
    }

    private static int ReadBlocks(IDiskFile file, Span<byte> buffer, long position, out bool isComplete)
    {
        isComplete = true;
        var total = 0;
        while (total < buffer.Length)
        {
            var at = position + total;
            var block = buffer.Slice(total, (int)Math.Min(BlockBytes - (at % BlockBytes), buffer.Length - total));
            try
            {
                var length = file.Read(block, at);
                total += length;
                if (length < block.Length)
                    break;
            }
            catch (DiskException exception) when (exception.Failure == DiskFailure.Io)
            {
                block.Clear();
                isComplete = false;
                total += block.Length;
            }
        }

        return total;
    }
}
