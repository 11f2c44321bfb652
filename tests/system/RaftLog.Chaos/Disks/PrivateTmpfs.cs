namespace RaftLog.Chaos.Disks;

/// <summary>A small tmpfs that only this process and its children see.</summary>
internal sealed class PrivateTmpfs : IDisposable
{
    private PrivateTmpfs(string mountPoint) => MountPoint = mountPoint;

    internal string MountPoint { get; }

    /// <summary>Mounts the tmpfs.</summary>
    /// <returns>Null if mounting is not permitted; <paramref name="problem"/> gives the reason.</returns>
    internal static PrivateTmpfs? TryMount(string mountPoint, int mebibytes, out string? problem) =>
        (problem = Mounts.TryMount("tmpfs", $"size={mebibytes}m", "tmpfs", mountPoint)) is null
            ? new PrivateTmpfs(mountPoint)
            : null;

    /// <summary>Detaches the tmpfs, even if a broker still uses it.</summary>
    public void Dispose() => new ProcessCommand("umount", "--lazy", MountPoint).Run().EnsureSuccess();
}
