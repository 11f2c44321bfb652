using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Decides whether produce requests are accepted while a disk fills up. Does no I/O: the caller polls the free space.
/// Not thread-safe, except for reading <see cref="AcceptsProduces"/>.
/// </summary>
/// <param name="minFreeBytes">
/// The free space below which produce requests are rejected, capped at 5% of the file system so that small disks stay
/// usable. The remaining space is for votes, configuration changes, deletions and coordinator writes.
/// </param>
public sealed class DiskSpaceMonitor(long minFreeBytes)
{
    private volatile bool _accepts = true;

    /// <summary>True while there is enough free disk space to accept produce requests.</summary>
    public bool AcceptsProduces => _accepts;

    /// <summary>
    /// Returns the free space below which produce requests are rejected, on a file system of
    /// <paramref name="totalBytes"/>.
    /// </summary>
    public long RejectBelow(long totalBytes) => Math.Min(minFreeBytes, totalBytes / 20);

    /// <summary>
    /// Returns the free space at which produce requests are accepted again: 25% above the rejection threshold, to
    /// prevent flapping.
    /// </summary>
    public long ResumeFrom(long totalBytes)
    {
        var rejectBelow = RejectBelow(totalBytes);
        return rejectBelow + (rejectBelow / 4);
    }

    /// <summary>Updates the state from the current free space.</summary>
    /// <returns>True when <see cref="AcceptsProduces"/> changed.</returns>
    public bool Observe(DiskSpace space) =>
        SetAccepts(_accepts ? space.Free >= RejectBelow(space.Total) : space.Free >= ResumeFrom(space.Total));

    /// <summary>
    /// Records a write that failed with <see cref="DiskFailure.Full"/>. This can happen despite free space, for example
    /// with a quota.
    /// </summary>
    /// <returns>True when <see cref="AcceptsProduces"/> changed.</returns>
    public bool ObserveFullWrite() => SetAccepts(false);

    private bool SetAccepts(bool accepts)
    {
        var changed = _accepts != accepts;
        _accepts = accepts;
        return changed;
    }
}
