using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Storage.Disks;

/// <summary>
/// Writes to one open file with <c>O_DIRECT</c> (ADR 0038). The flag is switched on the file's only descriptor, so the
/// file must announce each buffered call. Direct I/O transfers whole blocks, so a write that starts within a block
/// rewrites the start of that block, as the page cache would.
/// </summary>
/// <param name="isBeingRead">True while a buffered read is in progress.</param>
/// <param name="onWritten">Receives the size of each direct write.</param>
internal sealed class DirectWriter(SafeFileHandle handle, Func<bool> isBeingRead, Action<long>? onWritten)
{
    internal const int InvalidArgument = 22;

    private const int BlockBytes = IDiskFile.BlockBytes;
    private const long NoBlock = -1;

    /// <summary>Larger writes are slower than buffered writes unless their memory is contiguous.</summary>
    private const int ScatteredBytesMax = 64 << 10;

    // Held during a direct write, and while the flag changes.
    private readonly Lock _gate = new();

    // A copy of the last block written, in which the next append starts.
    private readonly byte[] _lastBlock = new byte[BlockBytes];
    private long _lastBlockPosition = NoBlock;
    private bool _isDirect;
    private bool _isRejected;

    /// <summary>True on the platforms for which the value of <c>O_DIRECT</c> is known.</summary>
    internal static bool IsSupported => Flag != 0;

    internal static int Flag =>
        (OperatingSystem.IsLinux(), RuntimeInformation.ProcessArchitecture) switch
        {
            (true, Architecture.X64) => 0x4000,
            (true, Architecture.Arm64) => 0x10000,
            _ => 0,
        };

    /// <summary>Returns false if the caller must make a buffered write instead.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    internal bool TryWrite(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        var end = position;
        for (var i = 0; i < pieces.Count; i++)
            end += pieces[i].Length;
        if (_isRejected || end == position || end % BlockBytes != 0)
            return false;
        if (end - position > ScatteredBytesMax && !DirectBuffers.AreContiguous)
            return false;
        lock (_gate)
        {
            if (isBeingRead() || !TryLoadBlockAt(position) || !TrySetDirect(true))
                return false;
            _lastBlockPosition = NoBlock;
            try
            {
                WriteBlocks(pieces, position);
            }
            catch (IOException e) when (e.HResult == InvalidArgument)
            {
                // The file system or the device needs a larger alignment.
                _isRejected = true;
                return false;
            }

            _lastBlockPosition = end - BlockBytes;
            onWritten?.Invoke(end - position);
            return true;
        }
    }

    /// <summary>Must precede each buffered read. Waits for a direct write in progress.</summary>
    internal void PrepareRead()
    {
        lock (_gate)
            SetBuffered();
    }

    /// <summary>Must precede each buffered write and each change of the length.</summary>
    /// <param name="position">The start of the write; null for a change of the length.</param>
    internal void PrepareChange(long? position)
    {
        lock (_gate)
        {
            SetBuffered();
            var block = _lastBlockPosition;
            _lastBlockPosition = NoBlock;

            // The kernel would read a partly written block from the disk, unless it is in the page cache.
            if (block != NoBlock && position > block && position < block + BlockBytes)
                RandomAccess.Write(handle, _lastBlock, block);
        }
    }

    /// <summary>Loads the bytes between a block's start and <paramref name="position"/>, if necessary.</summary>
    private bool TryLoadBlockAt(long position)
    {
        var prefix = (int)(position % BlockBytes);
        if (prefix == 0 || _lastBlockPosition == position - prefix)
            return true;
        SetBuffered();
        _lastBlockPosition = NoBlock;
        return RandomAccess.Read(handle, _lastBlock.AsSpan(0, prefix), position - prefix) == prefix;
    }

    private unsafe void WriteBlocks(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        var address = DirectBuffers.Rent();
        try
        {
            var buffer = new Span<byte>((void*)address, DirectBuffers.BufferBytes);
            var filled = (int)(position % BlockBytes);
            _lastBlock.AsSpan(0, filled).CopyTo(buffer);
            position -= filled;
            for (var i = 0; i < pieces.Count; i++)
            {
                for (var rest = pieces[i].Span; !rest.IsEmpty; )
                {
                    if (filled == buffer.Length)
                    {
                        RandomAccess.Write(handle, buffer, position);
                        (position, filled) = (position + filled, 0);
                    }

                    var count = Math.Min(rest.Length, buffer.Length - filled);
                    rest[..count].CopyTo(buffer[filled..]);
                    rest = rest[count..];
                    filled += count;
                }
            }

            buffer[(filled - BlockBytes)..filled].CopyTo(_lastBlock);
            RandomAccess.Write(handle, buffer[..filled], position);
        }
        finally
        {
            DirectBuffers.Return(address);
        }
    }

    private void SetBuffered()
    {
        if (!TrySetDirect(false))
            throw new IOException($"O_DIRECT cannot be switched off (error {Marshal.GetLastPInvokeError()})");
    }

    private bool TrySetDirect(bool isDirect)
    {
        if (_isDirect == isDirect)
            return true;
        if (PosixCalls.FControl(handle, PosixCalls.SetStatusFlags, isDirect ? Flag : 0) != 0)
        {
            _isRejected = true;
            return false;
        }

        _isDirect = isDirect;
        return true;
    }
}
