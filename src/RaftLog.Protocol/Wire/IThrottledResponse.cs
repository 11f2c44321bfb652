namespace RaftLog.Protocol;

/// <summary>
/// A response that reports the throttle time of a client that has exceeded a quota (KIP-219). Implemented by generated
/// code.
/// </summary>
public interface IThrottledResponse
{
    /// <summary>Milliseconds; 0 for a client within its quotas. Dropped in versions that do not carry it.</summary>
    int ThrottleTimeMs { get; set; }
}
