using RaftLog.Simulation;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// A node's transient read errors. The data stays intact, so the node must keep everything that it has acknowledged.
/// Only the broker's reads fail, not those of the simulator's checks.
/// </summary>
internal sealed class ReadErrors(World world, Node node)
{
    private const string Segments = ".log";
    private static readonly string[] StartupFiles =
    [
        WriteAheadLog.Path,
        WriteAheadLog.Path,
        Segments,
        StateJournal.Path,
        "",
    ];

    private readonly HashSet<int> _refilled = [];
    private bool _failsNextStart;
    private int _failedReadsAtStart;

    /// <summary>True while the node reads its files at startup.</summary>
    internal bool IsStarting { get; set; }

    /// <summary>True if a read has failed in this incarnation.</summary>
    internal bool HaveOccurred => node.Disk.Counters.FailedReads > _failedReadsAtStart;

    /// <summary>
    /// True if enough reads have failed in this incarnation to exhaust the scrub's retries: six steps over 31 s, with
    /// three attempts each. The broker must then treat the block as a bad sector.
    /// </summary>
    internal bool MayHaveLasted => node.Disk.Counters.FailedReads - _failedReadsAtStart >= 6 * 3;

    /// <summary>Called with the group when the broker refills a replica after read errors.</summary>
    internal Action<int>? Refills { get; set; }

    /// <summary>
    /// Called when a replica opens. A refill counts as the loss of the replica, so that no other fault destroys the
    /// copies that the broker relies on.
    /// </summary>
    internal void FollowRefill(int group)
    {
        if (
            node.Disk.Counters.FailedReads == 0
            || node.IsCorruptionExpected[group]
            || !node.Replicas[group].Node.IsRefilling
        )
            return;
        world.Statistics.Sometimes("refill after read errors");
        _refilled.Add(group);
        node.ExpectRefill(group);
        Refills?.Invoke(group);
    }

    /// <summary>True if the replica was ever refilled after read errors.</summary>
    internal bool HaveRefilled(int group) => _refilled.Contains(group);

    /// <summary>Makes some reads of the running broker fail.</summary>
    internal void InjectNow() =>
        Inject(world.Random.Chance(0.8) ? Segments : WriteAheadLog.Path, () => world.Running == node);

    internal void InjectAtNextStart() => _failsNextStart = true;

    internal void Cancel() => _failsNextStart = false;

    internal void BeginIncarnation()
    {
        _failedReadsAtStart = node.Disk.Counters.FailedReads;
        if (_failsNextStart)
            Inject(StartupFiles[world.Random.Next(StartupFiles.Length)], () => IsStarting);
        _failsNextStart = false;
    }

    /// <summary>The errors are sometimes fewer than the broker's retries, and sometimes more.</summary>
    private void Inject(string files, Func<bool> isArmed) =>
        node.Disk.Inject(
            new SimulatedFault(DiskOperation.Read, files, Skip: world.Random.Next(12), Times: 1 << world.Random.Next(7))
            {
                IsArmed = isArmed,
            }
        );
}
