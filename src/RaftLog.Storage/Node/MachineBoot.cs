using System.Globalization;

namespace RaftLog.Storage.Node;

/// <summary>Identifies the machine's current boot. A reboot loses the page cache.</summary>
public static class MachineBoot
{
    private const string LinuxBootIdPath = "/proc/sys/kernel/random/boot_id";

    /// <summary>
    /// Returns the kernel's boot id on Linux. Elsewhere, returns the boot time rounded to ten seconds. A clock change
    /// may then look like a reboot, which errs on the safe side.
    /// </summary>
    public static string ReadId(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        if (OperatingSystem.IsLinux() && File.Exists(LinuxBootIdPath))
            return File.ReadAllText(LinuxBootIdPath).Trim();
        var bootedAt = time.GetUtcNow().ToUnixTimeMilliseconds() - Environment.TickCount64;
        return string.Create(CultureInfo.InvariantCulture, $"booted-{(bootedAt + 5_000) / 10_000}");
    }
}
