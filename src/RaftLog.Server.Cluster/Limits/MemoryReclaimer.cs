using System.Globalization;
using Microsoft.Extensions.Logging;
using RaftLog.Net;
using RaftLog.Primitives;
using RaftLog.Storage.Log.Caching;

namespace RaftLog.Server.Cluster.Limits;

/// <summary>
/// Returns memory to the operating system after a burst, and when the budget is nearly used. The garbage collector
/// would not do this by itself: it runs only on allocation, and is unaware of the broker's <c>memory</c> setting.
/// </summary>
internal sealed class MemoryReclaimer : IDisposable
{
    private const long KeptBufferBytes = 8 << 20;
    private const long ReclaimedBytesMin = 16 << 20;
    private const int WindowIntervals = 10;

    /// <summary>The broker counts as busy if it allocates more than this many bytes in one interval.</summary>
    private const long BusyBytesMin = 256 << 10;
    private const int QuietIntervalsMin = 3;

    /// <summary>
    /// After this many quiet intervals, garbage is collected once more. Memory that was still in use during the first
    /// collection, such as compaction's key map, is garbage by then.
    /// </summary>
    private const int SettledIntervals = 15;

    /// <summary>
    /// A compacting garbage collection stops all threads. With more bytes of small objects than this, the pause would
    /// come close to the election timeout.
    /// </summary>
    private const long CompactedBytesMax = 64 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly PayloadPool _buffers;
    private readonly TailCacheBudget _tailCache;
    private readonly SocketBlockPool _socketBlocks;
    private readonly long? _budget;
    private readonly bool _ownsProcess;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private long _allocated;
    private long _residentAfterCollection = PrivateResidentBytes();
    private int _quietIntervals;
    private long _pooledPeak;
    private long _usedInWindow;
    private int _intervals;
    private bool _isRepeatDue;

    /// <param name="buffers">The record buffers.</param>
    /// <param name="tailCache">The cache of recently appended entries.</param>
    /// <param name="socketBlocks">The buffers of socket pipes.</param>
    /// <param name="budget">The broker's budget.</param>
    /// <param name="ownsProcess">
    /// False if the broker is embedded in an application. The broker then triggers no garbage collections.
    /// </param>
    /// <param name="logger">Gets a warning when the budget is exceeded.</param>
    internal MemoryReclaimer(
        PayloadPool buffers,
        TailCacheBudget tailCache,
        SocketBlockPool socketBlocks,
        MemoryBudget budget,
        bool ownsProcess,
        TimeProvider time,
        ILogger logger
    )
    {
        (_buffers, _socketBlocks, _budget, _ownsProcess, _logger) = (
            buffers,
            socketBlocks,
            budget.Bytes,
            ownsProcess,
            logger
        );
        _tailCache = tailCache;
        _timer = time.CreateTimer(static state => ((MemoryReclaimer)state!).Run(), this, Interval, Interval);
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>On Linux, leaves out the pages of mapped files, which the kernel can drop at any time.</summary>
    private static long PrivateResidentBytes()
    {
        try
        {
            if (
                OperatingSystem.IsLinux()
                && File.ReadAllText("/proc/self/statm").Split(' ') is [_, var all, var shared, ..]
            )
                return (Pages(all) - Pages(shared)) * Environment.SystemPageSize;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // There is no /proc, or no free file descriptor.
        }

        return Environment.WorkingSet;

        static long Pages(string field) => long.Parse(field, CultureInfo.InvariantCulture);
    }

    private void Run()
    {
        var hasShrunk = TrimUnusedBuffers();
        if (!_ownsProcess)
            return;
        var allocated = GC.GetTotalAllocatedBytes();
        _quietIntervals = allocated - _allocated < BusyBytesMin ? _quietIntervals + 1 : 0;
        _allocated = allocated;
        var resident = PrivateResidentBytes();
        var growth = resident - _residentAfterCollection;
        var hasBecomeQuiet = _quietIntervals == QuietIntervalsMin && growth > ReclaimedBytesMin;
        var isNearBudget = resident > _budget / 8 * 7 && growth > resident / 16;
        var hasSettled = _isRepeatDue && _quietIntervals >= SettledIntervals;
        if (!hasShrunk && !hasBecomeQuiet && !isNearBudget && !hasSettled)
            return;
        (_isRepeatDue, _quietIntervals) = (!hasSettled, 0);

        // After a burst, the tail cache's entries are scattered over the buffer pool, and each entry keeps a whole slab
        // alive. Consumers that need the evicted entries later read them from the page cache.
        if (hasSettled)
            _tailCache.EvictDownTo(0);
        Collect();
    }

    /// <summary>At the end of each window, trims the buffer pool to that window's peak usage.</summary>
    /// <returns>True when less than half of the pool's peak was in use throughout the window.</returns>
    private bool TrimUnusedBuffers()
    {
        var pooled = _buffers.AllocatedBytes;
        var used = pooled - _buffers.RetainedBytes;
        (_pooledPeak, _usedInWindow) = (Math.Max(_pooledPeak, pooled), Math.Max(_usedInWindow, used));
        if (++_intervals < WindowIntervals)
            return false;
        var needed = _usedInWindow;
        (_usedInWindow, _intervals) = (0, 0);
        _buffers.Trim(KeptBufferBytes + needed - used);
        return _pooledPeak > 2 * needed && _pooledPeak - _buffers.AllocatedBytes > ReclaimedBytesMin;
    }

    private void Collect()
    {
        _buffers.Trim(keptBytes: 0);
        _socketBlocks.Trim();
        _pooledPeak = 0;
        var compacts = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration].SizeAfterBytes <= CompactedBytesMax;
        GC.Collect(
            GC.MaxGeneration,
            compacts ? GCCollectionMode.Aggressive : GCCollectionMode.Forced,
            blocking: compacts,
            compacting: compacts
        );
        _residentAfterCollection = PrivateResidentBytes();
        if (_residentAfterCollection > _budget)
            Log.MemoryBudgetExceeded(_logger, _residentAfterCollection >> 20, _budget.Value >> 20);
    }
}
