using System.Runtime.InteropServices;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>
/// Preloads OpenSSL. Otherwise .NET loads it on first use, and aborts the process if no file descriptor is free at that
/// moment.
/// </summary>
internal static class NativeLibraries
{
    /// <summary>Loads the library without initialising it. A missing library is ignored.</summary>
    internal static void Preload() =>
        _ =
            OperatingSystem.IsLinux()
            && (NativeLibrary.TryLoad("libssl.so.3", out _) || NativeLibrary.TryLoad("libssl.so.1.1", out _));
}
