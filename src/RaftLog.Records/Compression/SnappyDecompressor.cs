using System.Buffers;
using System.Buffers.Binary;
using Snappier;

namespace RaftLog.Records.Compression;

/// <summary>
/// Decompresses both snappy variants used with Kafka: one raw block (librdkafka, sarama, franz-go), or blocks in xerial
/// framing (Java, kafka-python). The first eight bytes identify the framing.
/// </summary>
internal sealed class SnappyDecompressor(int outputBytesMax) : Decompressor(outputBytesMax)
{
    /// <summary>
    /// The maximum expansion ratio: a 3-byte snappy element yields at most 64 bytes. A block that declares more is
    /// rejected before a buffer is rented.
    /// </summary>
    private const int ExpansionMax = 22;

    private byte[]? _block;
    private int _blockLength;
    private int _blockRead;
    private int _position;
    private bool _isFramed;

    public override void Dispose()
    {
        if (_block is not null)
            ArrayPool<byte>.Shared.Return(_block);
        _block = null;
    }

    protected override int ReadSome(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        while (_blockRead == _blockLength)
        {
            if (_position == source.Length && _position > 0)
                return 0;
            var next = TakeBlock(source, out var block) ? Decode(block) : Invalid;
            if (next != 0)
                return next;
        }

        var count = Math.Min(destination.Length, _blockLength - _blockRead);
        _block.AsSpan(_blockRead, count).CopyTo(destination);
        _blockRead += count;
        return count;
    }

    /// <summary>
    /// Reads the next compressed block, or an empty block for a header. Returns false if the framing is invalid.
    /// </summary>
    private bool TakeBlock(ReadOnlySpan<byte> source, out ReadOnlySpan<byte> block)
    {
        block = default;
        var rest = source[_position..];
        if (_position == 0 && !rest.StartsWith(XerialFraming.Magic))
        {
            _position = source.Length;
            block = rest;
            return rest.Length > 0;
        }

        // A header may come again between blocks: streams can be concatenated.
        if (!_isFramed || rest.StartsWith(XerialFraming.Magic))
        {
            _isFramed = true;
            _position += XerialFraming.HeaderBytes;
            return XerialFraming.IsHeader(rest);
        }

        if (rest.Length < sizeof(int))
            return false;
        var length = BinaryPrimitives.ReadInt32BigEndian(rest);
        if (length <= 0 || length > rest.Length - sizeof(int))
            return false;
        block = rest.Slice(sizeof(int), length);
        _position += sizeof(int) + length;
        return true;
    }

    /// <summary>
    /// Decodes a block into the buffer. Returns 0 on success, otherwise the error value for <see cref="ReadSome"/>.
    /// </summary>
    private int Decode(ReadOnlySpan<byte> block)
    {
        if (block.IsEmpty)
            return 0;
        var length = Snappy.GetUncompressedLength(block);
        if (length < 0 || length > (long)block.Length * ExpansionMax)
            return Invalid;
        if (length > Remaining)
            return LimitExceeded;
        if (_block is null || _block.Length < length)
        {
            Dispose();
            _block = ArrayPool<byte>.Shared.Rent(length);
        }

        if (!Snappy.TryDecompress(block, _block.AsSpan(0, length), out var written) || written != length)
            return Invalid;
        _blockLength = length;
        _blockRead = 0;
        return 0;
    }
}
