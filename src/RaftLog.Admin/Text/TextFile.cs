using System.Text;

namespace RaftLog.Admin.Text;

/// <summary>Reads user-written files.</summary>
internal static class TextFile
{
    /// <summary>
    /// Replacing an invalid byte would silently change a name or a password. Without a byte order mark of its own,
    /// <see cref="StreamReader"/> would switch to a lenient encoding when it finds one.
    /// </summary>
    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: true,
        throwOnInvalidBytes: true
    );

    /// <summary>Decodes a file as UTF-8, or as the encoding of its byte order mark.</summary>
    /// <returns>Null if the file is not valid UTF-8 text.</returns>
    internal static string? Decode(Stream file)
    {
        using var reader = new StreamReader(file, StrictUtf8);
        try
        {
            // UTF-16 without a byte order mark reads as UTF-8 with NUL characters.
            return reader.ReadToEnd() is var text && !text.Contains('\0') ? text : null;
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
