namespace RaftLog.Server.Observability;

/// <summary>
/// The broker state for the health endpoints. Implementations read from memory, without I/O or blocking.
/// </summary>
public interface IBrokerHealth
{
    /// <summary>The broker's lifecycle state.</summary>
    BrokerState State { get; }

    /// <summary>Returns the results of the required readiness checks and the advisory checks. Thread-safe.</summary>
    IReadOnlyList<HealthCheck> Checks();

    /// <summary>
    /// Returns this broker's reasons against restarting the next broker now, as human-readable clauses. Empty if a
    /// restart is safe as far as this broker knows; <c>/restartz</c> also queries the other brokers. Thread-safe.
    /// </summary>
    IReadOnlyList<string> ReasonsAgainstRestart();
}

/// <summary>A broker's lifecycle state.</summary>
public enum BrokerState
{
    /// <summary>Recovering logs, electing leaders, opening listeners.</summary>
    Starting,

    /// <summary>Serving clients.</summary>
    Ready,

    /// <summary>Finishing in-flight requests; new work goes to other brokers.</summary>
    Draining,
}

/// <summary>The result of one required or advisory health check.</summary>
/// <param name="Name">A short stable name: <c>storage</c>, <c>metadata</c>, <c>listeners</c>.</param>
/// <param name="IsPassed">Whether the check passed.</param>
/// <param name="Detail">A human-readable clause describing the result or the pending condition.</param>
/// <param name="IsRequired">
/// False for an advisory check, whose failure needs attention but does not affect readiness.
/// </param>
public readonly record struct HealthCheck(string Name, bool IsPassed, string Detail, bool IsRequired = true);
