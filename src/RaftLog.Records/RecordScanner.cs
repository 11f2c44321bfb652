using System.Buffers;
using System.Runtime.CompilerServices;
using RaftLog.Records.Compression;

namespace RaftLog.Records;

/// <summary>
/// Scans a batch for each record's offset delta, timestamp delta and key presence. A compressed batch is streamed
/// through a pooled buffer of <see cref="ScratchBytes"/>, regardless of record size. Does not allocate for uncompressed
/// batches.
/// </summary>
internal ref struct RecordScanner
{
    /// <summary>
    /// Large enough for most batches with librdkafka's defaults. A larger record is scanned in chunks.
    /// </summary>
    internal const int ScratchBytes = 64 * 1024;

    private readonly ReadOnlySpan<byte> _compressed;
    private readonly Decompressor? _decompressor;
    private byte[]? _scratch;
    private ReadOnlySpan<byte> _window;
    private int _at;
    private int _remaining;
    private bool _sourceEnded;

    /// <summary>Creates a scanner over <paramref name="batch"/>, whose frame the caller has checked.</summary>
    internal RecordScanner(ReadOnlySpan<byte> batch, int decompressedBytesMax)
    {
        var header = new RecordBatchHeader(batch);
        var block = batch[RecordBatchHeader.Bytes..];
        _remaining = header.RecordsCount;
        if (_remaining < 0)
            Fault = RecordFault.FieldInvalid;
        if (header.Codec == CompressionCodec.None)
        {
            _window = block;
            _sourceEnded = true;
            return;
        }

        _compressed = block;
        _decompressor = Decompressor.TryCreate(header.Codec, decompressedBytesMax);
        if (_decompressor is null)
            Fault = RecordFault.CompressionInvalid;
        else
            _scratch = ArrayPool<byte>.Shared.Rent(ScratchBytes);
    }

    public int OffsetDelta { get; private set; }

    public long TimestampDelta { get; private set; }

    public bool HasKey { get; private set; }

    public readonly int DecompressedBytes => _decompressor?.OutputBytes ?? 0;

    /// <summary>The error that ended the scan early, if any.</summary>
    public RecordFault Fault { get; private set; }

    /// <summary>Moves to the next record; false at the end or at the first fault.</summary>
    public bool MoveNext()
    {
        if (Fault != RecordFault.None)
            return false;
        if (_remaining == 0)
            return CheckEnd();
        _remaining--;
        if (!RecordLayout.TryReadInt32(_window, ref _at, out var length) && !TryReadLengthAcrossWindows(out length))
            return false;
        if (length < 0)
            return Fail(RecordFault.FieldInvalid);
        if (length > _window.Length - _at && !TryBuffer(length))
        {
            if (Fault != RecordFault.None)
                return false;
            return _sourceEnded ? Fail(RecordFault.Truncated) : ScanAcrossWindows(length);
        }

        var fault = RecordLayout.Parse(_window.Slice(_at, length), out var record);
        if (fault != RecordFault.None)
            return Fail(fault);
        _at += length;
        OffsetDelta = record.OffsetDelta;
        TimestampDelta = record.TimestampDelta;
        HasKey = record.KeyLength >= 0;
        return true;
    }

    /// <summary>Returns the scratch buffer to the pool and frees the decoder's memory.</summary>
    public void Dispose()
    {
        _decompressor?.Dispose();
        if (_scratch is null)
            return;
        ArrayPool<byte>.Shared.Return(_scratch);
        _scratch = null;
        _window = default;
    }

    private bool CheckEnd()
    {
        if (_at == _window.Length && !_sourceEnded)
            TryBuffer(1);
        if (Fault == RecordFault.None && _at != _window.Length)
            Fault = RecordFault.TrailingBytes;
        return false;
    }

    private bool TryReadLengthAcrossWindows(out int length)
    {
        TryBuffer(VarInt.Int32BytesMax);
        length = 0;
        if (Fault != RecordFault.None)
            return false;
        var status = VarInt.ReadInt32(_window[_at..], out length, out var bytesRead);
        _at += bytesRead;
        if (status == OperationStatus.Done)
            return true;
        return Fail(status == OperationStatus.NeedMoreData ? RecordFault.Truncated : RecordFault.FieldInvalid);
    }

    /// <summary>
    /// Decompresses until the window holds <paramref name="bytes"/> unread bytes. Returns false if the block has ended,
    /// the scratch buffer is too small, or decompression failed. A failure sets <see cref="Fault"/>.
    /// </summary>
    private bool TryBuffer(int bytes)
    {
        if (_window.Length - _at >= bytes)
            return true;
        if (_scratch is null || bytes > ScratchBytes)
            return false;
        var kept = _window.Length - _at;
        _window[_at..].CopyTo(_scratch);
        _at = 0;
        while (kept < bytes && !_sourceEnded)
        {
            // Fill as much of the buffer as possible, to avoid many small reads.
            var fault = _decompressor!.Read(_compressed, _scratch.AsSpan(kept, ScratchBytes - kept), out var written);
            if (fault != RecordFault.None)
                return Fail(fault);
            _sourceEnded = written == 0;
            kept += written;
        }

        _window = _scratch.AsSpan(0, kept);
        return kept >= bytes;
    }

    /// <summary>Scans a record that is larger than the scratch buffer, skipping its keys and values.</summary>
    private bool ScanAcrossWindows(int length)
    {
        var left = length;
        if (!SkipBytes(ref left, 1) || !Read(ref left, VarInt.Int64BytesMax, out var timestampDelta))
            return false;
        if (!Read(ref left, VarInt.Int32BytesMax, out var offsetDelta))
            return false;
        if (!Read(ref left, VarInt.Int32BytesMax, out var keyLength) || !SkipField(ref left, keyLength, -1))
            return false;
        if (!Read(ref left, VarInt.Int32BytesMax, out var valueLength) || !SkipField(ref left, valueLength, -1))
            return false;
        if (!Read(ref left, VarInt.Int32BytesMax, out var headersCount))
            return false;
        if (headersCount < 0 || headersCount > left / 2)
            return Fail(RecordFault.FieldInvalid);
        for (var i = 0L; i < headersCount; i++)
        {
            if (
                !Read(ref left, VarInt.Int32BytesMax, out var headerKeyLength)
                || !SkipField(ref left, headerKeyLength, 0)
            )
                return false;
            if (
                !Read(ref left, VarInt.Int32BytesMax, out var headerValueLength)
                || !SkipField(ref left, headerValueLength, -1)
            )
                return false;
        }

        if (left != 0)
            return Fail(RecordFault.LengthMismatch);
        OffsetDelta = (int)offsetDelta;
        TimestampDelta = timestampDelta;
        HasKey = keyLength >= 0;
        return true;
    }

    private bool Read(ref int left, int bytesMax, out long value)
    {
        value = 0;
        TryBuffer(Math.Min(left, bytesMax));
        if (Fault != RecordFault.None)
            return false;
        var available = _window[_at..];
        var field = available[..Math.Min(left, available.Length)];
        OperationStatus status;
        int bytesRead;
        if (bytesMax == VarInt.Int64BytesMax)
        {
            status = VarInt.ReadInt64(field, out value, out bytesRead);
        }
        else
        {
            status = VarInt.ReadInt32(field, out var narrow, out bytesRead);
            value = narrow;
        }

        if (status == OperationStatus.NeedMoreData && field.Length < left)
            return Fail(RecordFault.Truncated);
        if (status != OperationStatus.Done)
            return Fail(RecordFault.FieldInvalid);
        _at += bytesRead;
        left -= bytesRead;
        return true;
    }

    private bool SkipField(ref int left, long length, int lengthMin)
    {
        if (length < lengthMin || length > left)
            return Fail(RecordFault.FieldInvalid);
        return length <= 0 || SkipBytes(ref left, (int)length);
    }

    private bool SkipBytes(ref int left, int bytes)
    {
        left -= bytes;
        while (true)
        {
            var step = Math.Min(bytes, _window.Length - _at);
            _at += step;
            bytes -= step;
            if (bytes == 0)
                return true;
            if (TryBuffer(1))
                continue;
            return Fault == RecordFault.None ? Fail(RecordFault.Truncated) : false;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool Fail(RecordFault fault)
    {
        Fault = fault;
        return false;
    }
}
