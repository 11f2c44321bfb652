using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace RaftLog.Net.Polling;

/// <summary>
/// The time that one thread has waited for a CPU, from Linux's scheduler statistics. Stays at zero without them.
/// </summary>
internal sealed class RunQueueClock : IDisposable
{
    private volatile SafeFileHandle? _statistics;
    private long _nanoseconds;

    /// <summary>Starts measuring the calling thread.</summary>
    internal void Start()
    {
        try
        {
            _statistics = File.OpenHandle("/proc/thread-self/schedstat");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A sandbox or a kernel without CONFIG_SCHED_INFO.
        }
    }

    /// <summary>Any thread may call this, one at a time.</summary>
    internal TimeSpan Read()
    {
        try
        {
            // The format is "RUNNING_NS WAITING_NS TIMESLICES".
            Span<byte> text = stackalloc byte[64];
            text = text[..(_statistics is { } file ? RandomAccess.Read(file, text, 0) : 0)];
            var (start, end) = (text.IndexOf((byte)' '), text.LastIndexOf((byte)' '));
            if (start < end && long.TryParse(text[start..end], CultureInfo.InvariantCulture, out var waiting))
                _nanoseconds = waiting;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The thread has exited.
        }

        return new TimeSpan(_nanoseconds / TimeSpan.NanosecondsPerTick);
    }

    public void Dispose() => _statistics?.Dispose();
}
