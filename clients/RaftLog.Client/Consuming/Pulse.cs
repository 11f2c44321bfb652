namespace RaftLog.Client.Consuming;

/// <summary>
/// Tells whether the program still asks for records. One that has stopped keeps its partitions from others. Costs a flag for each record; the
/// precision is that of the looks.
/// </summary>
internal sealed class Pulse(TimeProvider time)
{
    private long _since = time.GetTimestamp();
    private volatile bool _isWaiting;
    private volatile bool _hasBeat;

    /// <summary>Returns how long a handler has blocked its lane, which beats of other lanes would hide. Null unless handlers run.</summary>
    internal Func<TimeSpan>? BlockedTime { get; set; }

    internal TimeProvider Time => time;

    /// <summary>Says whether the program waits for records, and not the other way round.</summary>
    internal void SetWaiting(bool isWaiting)
    {
        _isWaiting = isWaiting;
        Beat();
    }

    /// <summary>The program has asked for a record, or a handler has ended. Thread-safe.</summary>
    internal void Beat()
    {
        if (!_hasBeat) _hasBeat = true;
    }

    /// <summary>How long nothing was asked for, as far as earlier looks can tell. One caller at a time.</summary>
    internal TimeSpan Look()
    {
        if (_hasBeat || _isWaiting) (_hasBeat, _since) = (false, time.GetTimestamp());
        var (silence, blocked) = (time.GetElapsedTime(_since), BlockedTime?.Invoke() ?? TimeSpan.Zero);
        return silence > blocked ? silence : blocked;
    }
}
