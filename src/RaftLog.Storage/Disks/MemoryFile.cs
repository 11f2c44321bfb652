namespace RaftLog.Storage.Disks;

/// <summary>
/// The bytes of one file of a <see cref="MemoryDisk"/>, in blocks, so that growth never copies. Thread-safe.
/// </summary>
/// <remarks>
/// Reference-counted: one reference for the directory entry and one for each open handle. Releasing the last reference
/// returns the blocks to the budget. A block that was never written is null and reads as zeros.
/// </remarks>
/// <param name="budget">The budget that the blocks count against.</param>
/// <param name="keepsSynced">
/// True to let a simulated power cut restore the contents as of the last fsync. A block is then copied before the first
/// change to its fsynced bytes. Appends into preallocated space also cause a copy. The copies do not count against the
/// budget.
/// </param>
internal sealed class MemoryFile(MemoryDiskSpace budget, bool keepsSynced)
{
    public const int BlockBytes = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, byte[]?> _syncedBlocks = [];
    private List<byte[]?> _blocks = [];
    private long _length;
    private long _syncedLength;
    private int _references = 1;
    private bool _isOff;

    public long Length => Interlocked.Read(ref _length);

    public void AddReference() => Interlocked.Increment(ref _references);

    public void ReleaseReference()
    {
        if (Interlocked.Decrement(ref _references) > 0)
            return;
        lock (_gate)
            DropBlocksFrom(0);
    }

    /// <summary>Makes the current contents survive <see cref="CutPower"/>.</summary>
    public void Sync(string path)
    {
        lock (_gate)
        {
            RequirePower(path);
            if (!keepsSynced)
                return;
            _syncedLength = _length;
            _syncedBlocks.Clear();
        }
    }

    /// <summary>Moves the last synced contents to a new file. All later I/O on this file fails.</summary>
    /// <param name="survivors">The budget for the returned file.</param>
    public MemoryFile CutPower(MemoryDiskSpace survivors)
    {
        lock (_gate)
        {
            foreach (var (block, bytes) in _syncedBlocks)
            {
                while (_blocks.Count <= block)
                    _blocks.Add(null);
                _blocks[block] = bytes;
            }

            survivors.Take(_blocks.Count(static b => b is not null) * (long)BlockBytes);
            var file = new MemoryFile(survivors, keepsSynced)
            {
                _blocks = _blocks,
                _length = _blocks.Count * (long)BlockBytes,
            };
            (_blocks, _isOff) = ([], true);
            file.SetLength(_syncedLength, "");
            file.Sync("");
            return file;
        }
    }

    public int Read(Span<byte> buffer, long position, string path)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        lock (_gate)
        {
            RequirePower(path);
            var count = (int)Math.Clamp(_length - position, 0, buffer.Length);
            for (var done = 0; done < count; )
            {
                var (block, within) = Locate(position + done);
                var piece = buffer[done..Math.Min(count, done + BlockBytes - within)];
                if (_blocks[block] is { } bytes)
                    bytes.AsSpan(within, piece.Length).CopyTo(piece);
                else
                    piece.Clear();
                done += piece.Length;
            }

            return count;
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long position, string path)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        lock (_gate)
        {
            RequirePower(path);
            for (var done = 0; done < bytes.Length; )
            {
                var (block, within) = Locate(position + done);
                if (position + done < _syncedLength)
                    KeepSynced(block);
                var piece = bytes.Slice(done, Math.Min(bytes.Length - done, BlockBytes - within));
                piece.CopyTo(BlockForWriting(block, path).AsSpan(within));
                done += piece.Length;
                Interlocked.Exchange(ref _length, Math.Max(_length, position + done));
            }
        }
    }

    public void SetLength(long length, string path)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        lock (_gate)
        {
            RequirePower(path);
            var (block, within) = Locate(length);
            var firstUnused = within == 0 ? block : block + 1;
            for (var changed = block; length < _syncedLength && changed * (long)BlockBytes < _syncedLength; changed++)
                KeepSynced(changed);
            DropBlocksFrom(firstUnused);

            // Truncated bytes must read as zeros if the file grows again.
            if (length < _length && within > 0 && _blocks[block] is { } last)
                last.AsSpan(within).Clear();
            while (_blocks.Count < firstUnused)
                _blocks.Add(null);
            Interlocked.Exchange(ref _length, length);
        }
    }

    private static (int Block, int Within) Locate(long position) =>
        (checked((int)(position / BlockBytes)), (int)(position % BlockBytes));

    private void RequirePower(string path)
    {
        if (_isOff)
            throw new DiskException(DiskFailure.Io, path, "the memory disk is powered off");
    }

    /// <summary>Saves a copy of a synced block before its first change.</summary>
    private void KeepSynced(int block)
    {
        if (!_syncedBlocks.ContainsKey(block))
            _syncedBlocks.Add(block, (byte[]?)_blocks.ElementAtOrDefault(block)?.Clone());
    }

    private byte[] BlockForWriting(int block, string path)
    {
        while (_blocks.Count <= block)
            _blocks.Add(null);
        if (_blocks[block] is { } existing)
            return existing;
        if (!budget.TryTake(BlockBytes))
            throw new DiskException(DiskFailure.Full, path, "the memory disk is full");
        var fresh = new byte[BlockBytes];
        _blocks[block] = fresh;
        return fresh;
    }

    private void DropBlocksFrom(int firstUnused)
    {
        if (firstUnused >= _blocks.Count)
            return;
        for (var i = firstUnused; i < _blocks.Count; i++)
        {
            if (_blocks[i] is not null)
                budget.Return(BlockBytes);
        }

        _blocks.RemoveRange(firstUnused, _blocks.Count - firstUnused);
    }
}
