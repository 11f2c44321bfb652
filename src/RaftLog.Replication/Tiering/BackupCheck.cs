using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>A request that a leader uploads its partition now, and compares the object store with it.</summary>
public sealed record BackupCheck
{
    /// <summary>
    /// A request with the id of an earlier request continues that request. Empty for a single request.
    /// </summary>
    public Guid Id { get; init; }

    /// <summary>True to read every object, and verify its checksums. Otherwise, only its size is checked.</summary>
    public bool VerifiesChecksums { get; init; }

    /// <summary>The time to wait for the transactions that are open at the first request with this id.</summary>
    public TimeSpan TransactionWait { get; init; }

    /// <summary>The offsets whose objects are given up if they are lost. The ends are exclusive.</summary>
    public IReadOnlyList<(Offset Start, Offset End)> Skipped { get; init; } = [];
}
