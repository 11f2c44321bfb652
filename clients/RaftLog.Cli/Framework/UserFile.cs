namespace RaftLog.Cli;

/// <summary>
/// Reads small user-written files as the broker does: as UTF-8, unless a byte order mark selects another encoding.
/// </summary>
internal static class UserFile
{
    private const int DefaultBytesMax = 4 << 20;

    /// <param name="description">The file's description or option name, for error messages.</param>
    /// <param name="path">The absolute path. It may refer to a pipe.</param>
    /// <param name="bytesMax">The limit on the file's size.</param>
    /// <exception cref="CliException">The file cannot be read, or is not valid text.</exception>
    internal static string ReadText(string description, string path, int bytesMax = DefaultBytesMax)
    {
        using var file = Open(description, path);
        var bytes = GC.AllocateUninitializedArray<byte>(bytesMax + 1);
        var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        if (length > bytesMax)
            throw FileError(description, $"{path} is larger than {DisplayFormat.Bytes(bytesMax)}.");
        return TextFile.Decode(new MemoryStream(bytes, 0, length))
            ?? throw FileError(description, $"{path} is not valid UTF-8 text. Save the file as UTF-8.");
    }

    /// <summary>Reads a password or token and trims surrounding whitespace.</summary>
    /// <inheritdoc cref="ReadText"/>
    internal static string ReadSecret(string description, string path) =>
        !Path.Exists(path)
            ? throw FileError(description, "File not found. Its name is omitted, in case it is the secret itself.")
        : ReadText(description, path).Trim() is { Length: > 0 } secret ? secret
        : throw FileError(description, $"{path} is empty.");

    /// <inheritdoc cref="ReadText"/>
    internal static FileStream Open(string description, string path)
    {
        try
        {
            return new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete,
                bufferSize: 0
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw FileError(
                description,
                e is FileNotFoundException or DirectoryNotFoundException ? $"File not found: {path}."
                    : Directory.Exists(path) ? $"{path} is a directory."
                    : e.Message
            );
        }
    }

    private static CliException FileError(string description, string why) =>
        new(ExitCode.UsageError, $"Cannot read the file for {description}.", why, "Check that it is the right file.");
}
