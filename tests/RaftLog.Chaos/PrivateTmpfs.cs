using System.Diagnostics;
using System.Globalization;

namespace RaftLog.Chaos;

/// <summary>
/// A small tmpfs in a private mount namespace. It is not mounted for other processes, and disappears when the holder
/// process exits.
/// </summary>
internal sealed class PrivateTmpfs : IDisposable
{
    private readonly Process _holder;
    private readonly string _mountPoint;

    private PrivateTmpfs(Process holder, string mountPoint) => (_holder, _mountPoint) = (holder, mountPoint);

    /// <summary>The path inside the namespace.</summary>
    internal string MountPoint => _mountPoint;

    /// <summary>The path from outside the namespace.</summary>
    internal string FromOutside => $"/proc/{_holder.Id}/root{_mountPoint}";

    /// <summary>Mounts the tmpfs.</summary>
    /// <returns>Null if mounting is not permitted; <paramref name="problem"/> gives the reason.</returns>
    internal static PrivateTmpfs? TryMount(string mountPoint, int mebibytes, out string problem)
    {
        // The holder process exits on its own if this process is killed.
        var script = string.Create(
            CultureInfo.InvariantCulture,
            $"mount -t tmpfs -o size={mebibytes}m tmpfs '{mountPoint}' && echo mounted && exec sleep 1800"
        );
        var start = new ProcessStartInfo("unshare", ["--mount", "--propagation", "private", "sh", "-c", script])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        Process? holder;
        try
        {
            holder = Process.Start(start);
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            problem = $"unshare: {e.Message}";
            return null;
        }

        problem = "";
        if (holder!.StandardOutput.ReadLine() == "mounted")
            return new PrivateTmpfs(holder, mountPoint);
        problem = holder.StandardError.ReadToEnd().Trim();
        holder.WaitForExit();
        holder.Dispose();
        return null;
    }

    /// <summary>Returns a command line that runs a program inside the namespace.</summary>
    internal string[] Enter(IEnumerable<string> command) =>
        ["nsenter", "--mount", string.Create(CultureInfo.InvariantCulture, $"--target={_holder.Id}"), "--", .. command];

    public void Dispose()
    {
        _holder.Kill();
        _holder.WaitForExit();
        _holder.Dispose();
    }
}
