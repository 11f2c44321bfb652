using System.Text;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Server.Launcher;

/// <summary>Guards the process's stdout and stderr so that their failures never terminate the broker.</summary>
internal static class StandardStreams
{
    private const int StderrDescriptor = 2;

    /// <summary>
    /// The buffer is large enough to write most lines in one call, so that lines do not interleave with the output of
    /// other processes.
    /// </summary>
    private const int BufferChars = 4096;

    /// <summary>
    /// These handles are never closed: a file that reused one of these descriptors would receive console output.
    /// </summary>
    private static readonly List<SafeFileHandle> Placeholders = [];

    /// <summary>
    /// Opens /dev/null for each standard stream that was closed at process start. Otherwise the next file or socket
    /// would get that descriptor and receive log lines. Must be called before anything is opened.
    /// </summary>
    internal static void ReserveClosedDescriptors()
    {
        if (OperatingSystem.IsWindows())
            return;
        while (true)
        {
            var handle = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            if (handle.DangerousGetHandle() > StderrDescriptor)
            {
                handle.Dispose();
                return;
            }

            Placeholders.Add(handle);
        }
    }

    /// <summary>Makes <see cref="Console"/> ignore failed writes.</summary>
    /// <returns>The wrapper around stderr, which reports dropped lines.</returns>
    internal static BestEffortStream IgnoreWriteErrors()
    {
        Console.SetOut(WriterOf(new BestEffortStream(Console.OpenStandardOutput()), Console.Out.Encoding));
        var errors = new BestEffortStream(Console.OpenStandardError());
        Console.SetError(WriterOf(errors, Console.Error.Encoding));
        return errors;
    }

    private static StreamWriter WriterOf(Stream stream, Encoding encoding) =>
        new(stream, encoding, BufferChars) { AutoFlush = true };
}
