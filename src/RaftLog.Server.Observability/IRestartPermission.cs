namespace RaftLog.Server.Observability;

/// <summary>
/// Decides whether this broker may stop. Both methods return the reasons against that, as human-readable clauses, and
/// none if the broker may stop. Thread-safe.
/// </summary>
internal interface IRestartPermission
{
    /// <summary>Checks whether the broker could get the restart lease now. Changes nothing.</summary>
    Task<IReadOnlyList<string>> CheckAsync();

    /// <summary>Acquires or renews the restart lease, so that no other broker is permitted to stop.</summary>
    Task<IReadOnlyList<string>> AcquireLeaseAsync(CancellationToken cancellationToken);
}
