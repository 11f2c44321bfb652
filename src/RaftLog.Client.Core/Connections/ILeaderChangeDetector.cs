namespace RaftLog.Client.Connections;

/// <summary>
/// Lets a connection fail an in-flight request before its timeout, once the broker is no longer the leader.
/// </summary>
internal interface ILeaderChangeDetector
{
    /// <summary>The delay before the first check.</summary>
    TimeSpan InitialDelay { get; }

    /// <summary>The delay between later checks.</summary>
    TimeSpan CheckInterval { get; }

    /// <summary>Returns true if another broker leads one of the request's partitions.</summary>
    bool HasLeaderChanged();
}
