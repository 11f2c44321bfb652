using System.Collections;
using System.Text;
using Microsoft.Win32.SafeHandles;
using RaftLog.Broker;

namespace RaftLog.Cli;

/// <summary>The surroundings of the real process.</summary>
internal static class ProcessSurroundings
{
    internal static Surroundings Create()
    {
        // Results are UTF-8, and a console of Windows has to be told.
        if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected) Console.OutputEncoding = new UTF8Encoding(false);
        return new Surroundings
        {
            In = Console.OpenStandardInput(),
            Out = OpenOutput(),
            Error = Console.Error,
            Variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(static v => (string)v.Key, static v => (string?)v.Value ?? ""),
            Folder = Environment.CurrentDirectory,
            ReadHidden = ReadHidden,
            RunBroker = BrokerProcess.RunAsync,
            IsInTerminal = !Console.IsInputRedirected,
            IsOutTerminal = !Console.IsOutputRedirected,
            IsErrorTerminal = !Console.IsErrorRedirected,
        };
    }

    /// <summary>
    /// The console's stream hides that a pipe has lost its reader, so <c>raftlog consume orders | head</c> would never end. A file stream tells. It does not
    /// suit files, whose position it would not share with the shell.
    /// </summary>
    private static Stream OpenOutput()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected) return Console.OpenStandardOutput();
        var stream = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (!stream.CanSeek) return stream;
        stream.Dispose();
        return Console.OpenStandardOutput();
    }

    private static string ReadHidden()
    {
        var text = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace) text.Length = Math.Max(0, text.Length - 1);
            else if (!char.IsControl(key.KeyChar)) text.Append(key.KeyChar);
        }

        return text.ToString();
    }
}
