using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>Tracks the last moment whose committed records are all in a partition's backup. Not thread-safe.</summary>
internal sealed class BackupCompletion(TimeProvider time, TimeSpan uploadInterval)
{
    private const int SamplesPerInterval = 16;
    private const int SamplesMax = 4 * SamplesPerInterval;

    private readonly List<(Offset HighWatermark, long At)> _samples = [];
    private long? _completeAt;

    /// <summary>Samples the high watermark, and returns the time since that moment; null while it is unknown.</summary>
    internal TimeSpan? Observe(Func<Offset> readHighWatermark, Offset? backupEnd)
    {
        // The clock is read first, so that no record is older than its sample.
        var (now, highWatermark) = (time.GetTimestamp(), readHighWatermark());
        if (backupEnd >= highWatermark)
        {
            _samples.Clear();
            _completeAt = now;
            return TimeSpan.Zero;
        }

        if (_samples.FindLastIndex(sample => sample.HighWatermark <= backupEnd) is >= 0 and var last)
        {
            _completeAt = _samples[last].At;
            _samples.RemoveRange(0, last + 1);
        }

        if (
            _samples is not [.., var newest]
            || (
                _samples.Count < SamplesMax
                && time.GetElapsedTime(newest.At, now) >= uploadInterval / SamplesPerInterval
            )
        )
            _samples.Add((highWatermark, now));
        return _completeAt is { } at ? time.GetElapsedTime(at, now) : null;
    }
}
