namespace RaftLog.Storage.Log;

/// <summary>Synced log data is corrupt. Blast radius: the replica fails and refills from its peers.</summary>
public sealed class LogCorruptException(LogCorruption damage) : Exception(damage.ToString())
{
    /// <summary>The location and description of the corruption.</summary>
    public LogCorruption Damage { get; } = damage;
}
