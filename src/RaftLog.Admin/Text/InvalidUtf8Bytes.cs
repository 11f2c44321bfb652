namespace RaftLog.Admin.Text;

/// <summary>
/// Represents invalid bytes in UTF-8 text as lone surrogates. Valid text never contains those, so the bytes can be
/// located later and tolerated in comments.
/// </summary>
internal static class InvalidUtf8Bytes
{
    private const int First = 0xdc00;

    /// <summary>Returns the lone surrogate that represents an invalid byte.</summary>
    internal static char ToChar(byte invalidByte) => (char)(First + invalidByte);

    /// <summary>
    /// Returns the index of the first invalid byte at or after <paramref name="start"/>, or -1 if there is none.
    /// </summary>
    internal static int IndexIn(string text, int start)
    {
        for (var i = start; i < text.Length; i++)
        {
            if (
                text[i] is >= (char)(First + 0x80) and <= (char)(First + 0xff)
                && (i == 0 || !char.IsHighSurrogate(text[i - 1]))
            )
                return i;
        }

        return -1;
    }

    internal static UnreadableTextException ErrorAt(string text, int index)
    {
        var before = text.AsSpan(0, index);
        var invalidByte = text[index] - First;

        // Most files with invalid UTF-8 are Latin-1 or Windows-1252. Both encodings have the same characters starting
        // at 0xA0.
        var hint = invalidByte >= 0xa0 ? $" (in Windows-1252 it is '{(char)invalidByte}')" : "";
        return new UnreadableTextException(
            before.Count('\n') + 1,
            index - before.LastIndexOf('\n'),
            $"the byte 0x{invalidByte:X2} is not UTF-8{hint}; save the file as UTF-8"
        );
    }
}
