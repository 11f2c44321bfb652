namespace RaftLog.Storage.Log;

/// <summary>
/// Holds a log's current options, which are replaced atomically when the topic's configuration changes. Thread-safe.
/// </summary>
internal sealed class LiveOptions(LogOptions initial)
{
    private LogOptions _current = initial;

    internal LogOptions Current
    {
        get => Volatile.Read(ref _current);
        set => Volatile.Write(ref _current, value);
    }
}
