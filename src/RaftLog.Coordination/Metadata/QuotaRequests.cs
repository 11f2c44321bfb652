using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>The requested quota changes for one entity.</summary>
/// <param name="Changes">The quotas to set or remove.</param>
public sealed record QuotaAlteration(QuotaEntity Entity, IReadOnlyList<QuotaChange> Changes);

/// <summary>The result of altering one entity's quotas.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why none of its quotas was changed.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record QuotaAlterationResult(
    QuotaEntity Entity,
    ErrorCode Error = ErrorCode.None,
    string? Message = null
);
