using RaftLog.Server.Configuration;

namespace RaftLog.Cli;

/// <summary>Small files that people write, read as the broker reads its own: UTF-8, or what a byte order mark says.</summary>
internal static class UserFile
{
    private const int BytesMax = 4 << 20;

    /// <param name="what">What the file is, or the option that names it.</param>
    /// <param name="path">Its full path. It may be a pipe.</param>
    /// <exception cref="CliException">It cannot be read, or is no text.</exception>
    internal static string ReadText(string what, string path)
    {
        using var file = Open(what, path);
        var bytes = GC.AllocateUninitializedArray<byte>(BytesMax + 1);
        var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        if (length > BytesMax) throw Unusable(what, $"{path} is larger than {Wording.Bytes(BytesMax)}.");
        try
        {
            return TextDecoder.Decode(bytes.AsSpan(0, length));
        }
        catch (UnreadableTextException e)
        {
            // Its message would quote a byte of what may be a secret.
            throw Unusable(what, $"{path}:{e.Line}:{e.Column} is neither UTF-8 nor what a byte order mark says; save the file as UTF-8.");
        }
    }

    /// <summary>A password or a token, without the white space around it.</summary>
    /// <inheritdoc cref="ReadText"/>
    internal static string ReadSecret(string what, string path) =>
        ReadText(what, path).Trim() is { Length: > 0 } secret ? secret : throw Unusable(what, $"{path} is empty.");

    /// <inheritdoc cref="ReadText"/>
    internal static FileStream Open(string what, string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(what, e is FileNotFoundException or DirectoryNotFoundException ? $"There is no file {path}." : Directory.Exists(path) ? $"{path} is a folder." : e.Message);
        }
    }

    private static CliException Unusable(string what, string why) => new(ExitCode.WrongUse, $"The file of {what} cannot be used.", why, "Check that it is the right file.");
}
