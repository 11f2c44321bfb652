using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Text;
using System.Text.Unicode;

namespace RaftLog.Protocol;

/// <summary>
/// Computes encoded sizes for generated <c>ComputeSize</c> methods, and rejects values that cannot be encoded.
/// </summary>
public static class WireSize
{
    /// <summary>Size of an unsigned varint: 1 to 5 bytes.</summary>
    public static int OfUnsignedVarint(uint value) => (BitOperations.Log2(value | 1) / 7) + 1;

    /// <summary>Size of a 32-bit zigzag varint.</summary>
    public static int OfVarint(int value) => OfUnsignedVarint((uint)((value << 1) ^ (value >> 31)));

    /// <summary>Size of a 64-bit zigzag varint: 1 to 10 bytes.</summary>
    public static int OfVarlong(long value) => (BitOperations.Log2((ulong)((value << 1) ^ (value >> 63)) | 1) / 7) + 1;

    /// <summary>Size of a string with its length.</summary>
    /// <exception cref="MessageNotEncodableException">
    /// Longer than 32,767 bytes, or null where <paramref name="nullable"/> is false.
    /// </exception>
    public static int OfString(string? value, bool flexible, bool nullable)
    {
        if (value is null)
            return OfNull(flexible ? 1 : 2, nullable);
        var length = Encoding.UTF8.GetByteCount(value);
        if (length > short.MaxValue)
            ThrowTooLong(length);
        return length + (flexible ? OfUnsignedVarint((uint)length + 1) : 2);
    }

    /// <summary>Returns the longest prefix of whole characters that fits into a string's 32,767 bytes.</summary>
    [return: NotNullIfNotNull(nameof(value))]
    public static string? Truncate(string? value)
    {
        if (value is null || Encoding.UTF8.GetByteCount(value) <= short.MaxValue)
            return value;
        Utf8.FromUtf16(value, new byte[short.MaxValue], out var charsRead, out _);
        return value[..charsRead];
    }

    /// <summary>Size of bytes with their length.</summary>
    /// <exception cref="MessageNotEncodableException">Null where <paramref name="nullable"/> is false.</exception>
    public static int OfBytes(ReadOnlyMemory<byte>? value, bool flexible, bool nullable) =>
        value is { } bytes ? OfLength(bytes.Length, flexible) + bytes.Length : OfNull(flexible ? 1 : 4, nullable);

    /// <summary>Size of records with their length.</summary>
    /// <exception cref="MessageNotEncodableException">Null where <paramref name="nullable"/> is false.</exception>
    public static int OfRecords(WireRecords value, bool flexible, bool nullable) =>
        value.IsNull ? OfNull(flexible ? 1 : 4, nullable) : OfLength(value.Length, flexible) + value.Length;

    /// <summary>Size of an array's count.</summary>
    public static int OfCount(int count, bool flexible) => OfLength(count, flexible);

    /// <summary>Size of a null array.</summary>
    /// <exception cref="MessageNotEncodableException"><paramref name="nullable"/> is false.</exception>
    public static int OfNullArray(bool flexible, bool nullable) => OfNull(flexible ? 1 : 4, nullable);

    /// <summary>Size of an array of strings with its count.</summary>
    public static int OfStrings(List<string> values, bool flexible)
    {
        var size = OfLength(values.Count, flexible);
        foreach (var value in values)
            size += OfString(value, flexible, nullable: false);
        return size;
    }

    /// <summary>Throws for a null row in a version where it is not nullable.</summary>
    [DoesNotReturn]
    public static void ThrowNullRow(string field) =>
        throw new MessageNotEncodableException($"{field} is null, but is not nullable in this version.");

    /// <summary>Throws for a field that is set but missing from the version being written.</summary>
    [DoesNotReturn]
    public static void ThrowNotCarried(string field, short version) =>
        throw new MessageNotEncodableException($"{field} is set, but version {version} does not support it.");

    /// <summary>Throws for an attempt to write an undeclared version.</summary>
    [DoesNotReturn]
    public static void ThrowVersion(string message, short version, VersionRange versions) =>
        throw new MessageNotEncodableException(
            $"{message} has no version {version}; the supported versions are {versions}."
        );

    /// <summary>Throws for an attempt to read an undeclared version. Callers must validate the version first.</summary>
    [DoesNotReturn]
    public static void ThrowUnreadableVersion(string message, short version, VersionRange versions) =>
        throw new ArgumentOutOfRangeException(nameof(version), version, $"{message} supports versions {versions}.");

    private static int OfLength(int length, bool flexible) => flexible ? OfUnsignedVarint((uint)length + 1) : 4;

    private static int OfNull(int size, bool nullable)
    {
        if (!nullable)
            throw new MessageNotEncodableException("A field is null, but is not nullable in this version.");
        return size;
    }

    [DoesNotReturn]
    private static void ThrowTooLong(int length) =>
        throw new MessageNotEncodableException(
            $"A string of {length} bytes is longer than the 32,767 the protocol allows."
        );
}
