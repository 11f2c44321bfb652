using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace RaftLog.Admin.Text;

/// <summary>
/// Decodes user-written files as UTF-8, or as the encoding of their byte order mark. Invalid bytes are an error:
/// replacing them would silently change a name, which might then refer to something else.
/// </summary>
internal static class TextDecoder
{
    /// <summary>UTF-32 comes before UTF-16, because its little-endian byte order mark starts with UTF-16's.</summary>
    private static readonly Encoding[] BomEncodings =
    [
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <summary>Decodes <paramref name="bytes"/> and strips any byte order mark.</summary>
    /// <exception cref="UnreadableTextException">
    /// The bytes are not valid text. The exception gives the position and the fix.
    /// </exception>
    internal static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = DecodeKeepingInvalidBytes(bytes);
        var invalidIndex = InvalidUtf8Bytes.IndexIn(text, 0);
        return invalidIndex < 0 ? text : throw InvalidUtf8Bytes.ErrorAt(text, invalidIndex);
    }

    /// <summary>
    /// Like <see cref="Decode"/>, but keeps invalid UTF-8 bytes as <see cref="InvalidUtf8Bytes"/>, for files with
    /// ignorable parts such as comments.
    /// </summary>
    /// <exception cref="UnreadableTextException">The file as a whole cannot be decoded.</exception>
    internal static string DecodeKeepingInvalidBytes(ReadOnlySpan<byte> bytes)
    {
        foreach (var encoding in BomEncodings)
        {
            if (bytes.StartsWith(encoding.Preamble))
                return DecodeAfterBom(bytes[encoding.Preamble.Length..], encoding);
        }

        return DecodeUtf8(bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes);
    }

    private static string DecodeAfterBom(ReadOnlySpan<byte> bytes, Encoding encoding)
    {
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            throw new UnreadableTextException(
                1,
                1,
                $"has a {encoding.WebName} byte order mark but is not valid {encoding.WebName}; save the file as UTF-8"
            );
        }
    }

    private static string DecodeUtf8(ReadOnlySpan<byte> bytes)
    {
        if (LooksLikeUtf16(bytes))
            throw new UnreadableTextException(
                1,
                1,
                "every second byte is zero, as in UTF-16 without a byte order mark; save the file as UTF-8"
            );
        var chars = new char[bytes.Length];
        var length = 0;
        while (true)
        {
            var status = Utf8.ToUtf16(
                bytes,
                chars.AsSpan(length),
                out var read,
                out var written,
                replaceInvalidSequences: false
            );
            length += written;
            if (status == OperationStatus.Done)
                return new string(chars, 0, length);
            chars[length++] = InvalidUtf8Bytes.ToChar(bytes[read]);
            bytes = bytes[(read + 1)..];
        }
    }

    /// <summary>Detects UTF-16 by its alternating zero bytes, since ASCII text in UTF-16 is also valid UTF-8.</summary>
    private static bool LooksLikeUtf16(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= 4 && (bytes[0] == 0) != (bytes[1] == 0) && (bytes[2] == 0) != (bytes[3] == 0);
}

/// <summary>A file's bytes are not valid in its text encoding.</summary>
/// <param name="line">1-based.</param>
/// <param name="column">1-based.</param>
/// <param name="problem">The error and its fix.</param>
internal sealed class UnreadableTextException(int line, int column, string problem) : Exception(problem)
{
    internal int Line => line;

    internal int Column => column;
}
