namespace RaftLog.Records;

/// <summary>
/// A nullable record key or value. Null differs from empty: a null value is a tombstone. A span cannot express that
/// difference, and converting a null array to <see cref="ReadOnlyMemory{T}"/> silently loses it. The default value is
/// null.
/// </summary>
public readonly ref struct NullableBytes
{
    private readonly bool _isPresent;

    /// <summary>Creates a non-null value, which may be empty.</summary>
    public NullableBytes(ReadOnlySpan<byte> bytes)
    {
        Span = bytes;
        _isPresent = true;
    }

    /// <summary>The null value.</summary>
    public static NullableBytes Null => default;

    /// <summary>True if the value is null, as opposed to empty.</summary>
    public bool IsNull => !_isPresent;

    /// <summary>The bytes; empty if the value is null.</summary>
    public ReadOnlySpan<byte> Span { get; }

    /// <summary>The length as encoded in a record: -1 for null.</summary>
    public int Length => _isPresent ? Span.Length : -1;

    /// <summary>Converts an array, preserving null.</summary>
    public static implicit operator NullableBytes(byte[]? bytes) =>
        bytes is null ? default : new NullableBytes(bytes.AsSpan());

    /// <summary>Converts a span. The result is never null.</summary>
    public static implicit operator NullableBytes(ReadOnlySpan<byte> bytes) => new(bytes);

    /// <summary>Copies the bytes to an array, preserving null.</summary>
    public byte[]? ToArray() => _isPresent ? Span.ToArray() : null;
}
