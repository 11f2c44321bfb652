using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>Reads from a file that is open for <c>O_DIRECT</c>, which transfers only whole, aligned blocks.</summary>
internal static class DirectReader
{
    private const int BlockBytes = IDiskFile.BlockBytes;

    /// <summary>Switches a descriptor to direct I/O. Returns false if the file system does not support it.</summary>
    internal static bool TryEnable(SafeFileHandle handle) =>
        PosixCalls.FControl(handle, PosixCalls.SetStatusFlags, DirectWriter.Flag) == 0;

    /// <summary>
    /// Like <see cref="IDiskFile.Read"/>. Returns null, and switches direct I/O off, if the device needs a larger
    /// alignment.
    /// </summary>
    /// <exception cref="IOException">The read failed.</exception>
    internal static unsafe int? TryRead(SafeFileHandle handle, Span<byte> buffer, long position)
    {
        var prefix = (int)(position % BlockBytes);
        var length = prefix + buffer.Length + IDiskFile.BytesToBlockEnd(position + buffer.Length);
        var rented = ArrayPool<byte>.Shared.Rent(length + BlockBytes);
        try
        {
            fixed (byte* address = rented)
            {
                var blocks = rented.AsSpan(IDiskFile.BytesToBlockEnd((long)address), length);
                var total = 0;

                // A partial block is the end of the file.
                while (total < length && total % BlockBytes == 0)
                {
                    var read = RandomAccess.Read(handle, blocks[total..], position - prefix + total);
                    if (read == 0)
                        break;
                    total += read;
                }

                var count = Math.Clamp(total - prefix, 0, buffer.Length);
                blocks.Slice(prefix, count).CopyTo(buffer);
                return count;
            }
        }
        catch (IOException e) when (e.HResult == DirectWriter.InvalidArgument)
        {
            _ = PosixCalls.FControl(handle, PosixCalls.SetStatusFlags, 0);
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }
}
