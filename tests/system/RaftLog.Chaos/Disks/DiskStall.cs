namespace RaftLog.Chaos.Disks;

/// <summary>
/// Freezes or throttles a <see cref="LoopDisk"/> until it is disposed. A shell holds the fault and undoes it when its
/// input closes, so the fault also ends if this process is killed.
/// </summary>
internal sealed class DiskStall : IDisposable
{
    private const string FreezeScript = """
        fsfreeze --freeze "$1" || exit
        echo; read -r _
        fsfreeze --unfreeze "$1"
        """;

    private const string ThrottleScript = """
        if [ -d /sys/fs/cgroup/blkio ]
        then root=/sys/fs/cgroup/blkio controller=blkio file=blkio.throttle.write_bps_device key=
        else root=/sys/fs/cgroup controller= file=io.max key=wbps=
        fi
        home=$root$(sed -n "s/^[0-9]*:$controller://p" "/proc/$2/cgroup") group=$root/raftlog-chaos-$2
        device=$(mountpoint --fs-devno "$1") && mkdir "$group" || exit
        if echo "$device $key$3" >"$group/$file" && echo "$2" >"$group/cgroup.procs"
        then echo; read -r _; echo "$2" >"$home/cgroup.procs"
        fi
        rmdir "$group"
        """;

    private readonly ChildProcess _shell;

    private DiskStall(ChildProcess shell) => _shell = shell;

    /// <summary>Blocks all writes to the file system.</summary>
    /// <returns>Null if that is not possible; <paramref name="problem"/> gives the reason.</returns>
    internal static DiskStall? TryFreeze(LoopDisk disk, out string? problem) =>
        TryBegin(FreezeScript, [disk.MountPoint], out problem);

    /// <summary>Limits the bandwidth of one process's writes to the disk, with a cgroup.</summary>
    /// <returns>Null if that is not possible; <paramref name="problem"/> gives the reason.</returns>
    internal static DiskStall? TryThrottle(LoopDisk disk, int process, int bytesPerSecond, out string? problem) =>
        TryBegin(ThrottleScript, [disk.MountPoint, $"{process}", $"{bytesPerSecond}"], out problem);

    public void Dispose()
    {
        _shell.Input.Close();
        _shell.WaitForExit(Timeout.InfiniteTimeSpan);
        _shell.Dispose();
    }

    private static DiskStall? TryBegin(string script, string[] arguments, out string? problem)
    {
        var shell = new ProcessCommand([
            "sh",
            "-c",
            $"trap '' HUP INT TERM PIPE\n{script}",
            "sh",
            .. arguments,
        ]).Start();
        var stall = new DiskStall(shell);
        problem = null;
        if (shell.Output.ReadLineAsync().Result is not null)
            return stall;
        stall.Dispose();
        problem = string.Join('\n', shell.Errors.Tail);
        return null;
    }
}
