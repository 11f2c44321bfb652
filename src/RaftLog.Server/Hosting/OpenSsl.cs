using System.Runtime.InteropServices;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Loads OpenSSL at startup. .NET on Linux needs it for hashes and secure random numbers, so a broker without TLS needs
/// it too. The runtime loads it on first use, and aborts the process if it is missing or no file descriptor is free.
/// </summary>
internal static class OpenSsl
{
    /// <summary>The versions that the runtime tries, in its order.</summary>
    private static readonly string[] Versions = ["3", "1.1", "1.0.2", "1.0.0", "10"];

    /// <exception cref="BrokerStartException">The library cannot be loaded.</exception>
    internal static void Load()
    {
        if (OperatingSystem.IsLinux())
            Load(static name => NativeLibrary.TryLoad(name, out _));
    }

    /// <inheritdoc cref="Load()"/>
    internal static void Load(Func<string, bool> tryLoad)
    {
        var chosen = Environment.GetEnvironmentVariable("DOTNET_OPENSSL_VERSION_OVERRIDE");
        if (!(chosen is null ? Versions : [chosen, .. Versions]).Any(version => tryLoad($"libssl.so.{version}")))
            throw new BrokerStartException(
                "OpenSSL (libssl.so.3) cannot be loaded. The broker needs it for hashes and random numbers, even without TLS. Install it: the package is libssl3 on Debian and Ubuntu, and openssl-libs on Fedora and RHEL."
            );
    }
}
