using System.Text;

namespace RaftLog.TestKit.Processes;

/// <summary>The exit code, stdout and stderr of a program that has ended.</summary>
internal sealed record ProcessResult(string Program, int ExitCode, byte[] OutputBytes, string Errors)
{
    internal string Output => Encoding.UTF8.GetString(OutputBytes);

    /// <summary>The exit code and stderr; null if the program succeeded.</summary>
    internal string? Failure => ExitCode == 0 ? null : $"{Program} exited with {ExitCode}: {Errors.Trim()}";

    /// <exception cref="IOException">The program failed.</exception>
    internal ProcessResult EnsureSuccess() => Failure is null ? this : throw new IOException(Failure);
}
