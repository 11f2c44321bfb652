using System.Runtime.InteropServices;

namespace RaftLog.Chaos.Disks;

/// <summary>
/// Mounts file systems in a private mount namespace, which the brokers inherit. The kernel unmounts them when the last
/// of these processes exits.
/// </summary>
internal static partial class Mounts
{
    private const string NamespaceVariable = "CHAOS_MOUNT_NAMESPACE";
    private static readonly TimeSpan UnmountMax = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Executes this program again in a new mount namespace, because a process with threads cannot enter one. Returns
    /// if that is not permitted, or has already happened.
    /// </summary>
    internal static void EnterNamespace(string[] arguments)
    {
        if (
            IsInNamespace
            || !OperatingSystem.IsLinux()
            || new ProcessCommand("unshare", "--mount", "true").TryRun() is not null
        )
            return;

        // The runtime removes its diagnostics socket only when it exits.
        foreach (var socket in Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*"))
            File.Delete(socket);
        _ = Execute(
            "unshare",
            ["unshare", "--mount", "env", $"{NamespaceVariable}=1", Programs.Self, .. arguments, null]
        );
    }

    private static bool IsInNamespace => Environment.GetEnvironmentVariable(NamespaceVariable) is not null;

    /// <summary>Creates the mount point and mounts a file system. Returns null, or the reason for a failure.</summary>
    internal static string? TryMount(string type, string options, string source, string mountPoint)
    {
        Directory.CreateDirectory(mountPoint);
        return IsInNamespace
            ? new ProcessCommand("mount", "-t", type, "-o", options, source, mountPoint).TryRun()
            : "a mount namespace needs root and unshare";
    }

    /// <summary>Retries while the file system is busy: a loop device releases its file asynchronously.</summary>
    internal static void Unmount(string mountPoint)
    {
        string? problem = null;
        if (!Polling.Until(() => (problem = new ProcessCommand("umount", mountPoint).TryRun()) is null, UnmountMax))
            throw new IOException(problem);
    }

    [LibraryImport("libc", EntryPoint = "execvp", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] arguments);
}
