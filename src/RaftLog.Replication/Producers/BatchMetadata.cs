using RaftLog.Primitives;

namespace RaftLog.Replication.Producers;

/// <summary>
/// The metadata of an idempotent producer's batch, used to respond to a retry (KP-39). <c>LogAppendTimeMs</c> is -1 for
/// CreateTime.
/// </summary>
internal readonly record struct BatchMetadata(
    int BaseSequence,
    int LastSequence,
    Offset BaseOffset,
    LogIndex Index,
    Term Term,
    long LogAppendTimeMs
);
