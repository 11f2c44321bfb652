using RaftLog.Primitives;

namespace RaftLog.Storage.Log;

/// <summary>Synced log data is corrupt. Blast radius: the replica fails and refills from its peers.</summary>
public sealed class LogCorruptException(LogCorruption corruption) : Exception(corruption.ToString())
{
    /// <summary>The location and description of the corruption.</summary>
    public LogCorruption Corruption { get; } = corruption;

    internal static LogCorruptException Of(
        CorruptionKind kind,
        string path,
        long position,
        LogIndex index,
        string problem
    ) => new(new LogCorruption(kind, path, position, index, problem));
}
