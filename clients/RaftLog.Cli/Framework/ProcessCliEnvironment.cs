using System.Collections;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Cli;

internal static class ProcessCliEnvironment
{
    internal static CliEnvironment Create(Func<string[], CancellationToken, Task<int>> runBroker)
    {
        // Results are UTF-8, which is not the Windows console's default.
        if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected)
            Console.OutputEncoding = new UTF8Encoding(false);
        return new CliEnvironment
        {
            In = Console.OpenStandardInput(),
            Out = OpenOutput(),
            Error = Console.Error,
            Variables = Environment
                .GetEnvironmentVariables()
                .Cast<DictionaryEntry>()
                .ToDictionary(static v => (string)v.Key, static v => (string?)v.Value ?? ""),
            WorkingDirectory = FindWorkingDirectory(),
            ReadHidden = ReadHidden,
            RunBroker = runBroker,
            IsStdinTerminal = !Console.IsInputRedirected,
            IsStdoutTerminal = !Console.IsOutputRedirected,
            IsStderrTerminal = !Console.IsErrorRedirected,
        };
    }

    private static string? FindWorkingDirectory()
    {
        try
        {
            return Environment.CurrentDirectory;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Uses a FileStream for pipes, because the console stream ignores broken pipes and <c>raftlog consume orders |
    /// head</c> would never exit. Regular files keep the console stream, because a FileStream would not share the file
    /// position with the shell.
    /// </summary>
    private static Stream OpenOutput()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
            return Console.OpenStandardOutput();
        var stream = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (!stream.CanSeek)
            return stream;
        stream.Dispose();
        return Console.OpenStandardOutput();
    }

    private static string ReadHidden()
    {
        var text = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
                text.Length = Math.Max(0, text.Length - 1);
            else if (!char.IsControl(key.KeyChar))
                text.Append(key.KeyChar);
        }

        return text.ToString();
    }
}
