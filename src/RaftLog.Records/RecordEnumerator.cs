using System.Buffers;

namespace RaftLog.Records;

/// <summary>
/// Enumerates an uncompressed block of records. When <c>MoveNext</c> returns false, <see cref="Fault"/> distinguishes
/// the end from a malformed block. Never allocates or throws, whatever the input.
/// </summary>
public ref struct RecordEnumerator
{
    private readonly ReadOnlySpan<byte> _block;
    private int _remaining;
    private int _at;
    private RecordView _current;

    /// <summary>
    /// Creates an enumerator over <paramref name="block"/>, which should hold exactly <paramref name="recordsCount"/>
    /// records.
    /// </summary>
    public RecordEnumerator(ReadOnlySpan<byte> block, int recordsCount)
    {
        _block = block;
        _remaining = recordsCount;
        Fault = recordsCount < 0 ? RecordFault.FieldInvalid : RecordFault.None;
    }

    /// <summary>The current record.</summary>
    public readonly RecordView Current => _current;

    /// <summary>The error that ended the enumeration early; otherwise <see cref="RecordFault.None"/>.</summary>
    public RecordFault Fault { get; private set; }

    /// <summary>The position of the next record in the block.</summary>
    internal readonly int Position => _at;

    /// <summary>Moves to the next record; false at the end or at the first fault.</summary>
    public bool MoveNext()
    {
        if (Fault != RecordFault.None)
            return false;
        if (_remaining == 0)
        {
            if (_at != _block.Length)
                Fault = RecordFault.TrailingBytes;
            return false;
        }

        var status = VarInt.ReadInt32(_block[_at..], out var length, out var prefix);
        if (status != OperationStatus.Done)
            return Fail(status == OperationStatus.NeedMoreData ? RecordFault.Truncated : RecordFault.FieldInvalid);
        if (length < 0)
            return Fail(RecordFault.FieldInvalid);
        if (length > _block.Length - _at - prefix)
            return Fail(RecordFault.Truncated);
        var body = _block.Slice(_at + prefix, length);
        var fault = RecordLayout.Parse(body, out var layout);
        if (fault != RecordFault.None)
            return Fail(fault);
        _current = new RecordView(body, layout);
        _at += prefix + length;
        _remaining--;
        return true;
    }

    private bool Fail(RecordFault fault)
    {
        Fault = fault;
        _current = default;
        return false;
    }
}
