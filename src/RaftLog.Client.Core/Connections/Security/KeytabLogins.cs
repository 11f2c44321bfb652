namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Spaces the failed logins of the process's keytab. They must be retried, because the KDC may be down, but a KDC locks
/// the account after a few with an outdated key. Not thread-safe.
/// </summary>
internal sealed class KeytabLogins
{
    private Backoff? _backoff;
    private long _failedAt;
    private TimeSpan _delay;

    internal bool IsDue(TimeProvider time) => _backoff is null || time.GetElapsedTime(_failedAt) >= _delay;

    internal void Failed(TimeProvider time)
    {
        _backoff ??= new(TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(5));
        (_failedAt, _delay) = (time.GetTimestamp(), _backoff.Next());
    }

    internal void Succeeded() => _backoff = null;
}
