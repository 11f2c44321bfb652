using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata.Records;

/// <summary>One quota set or removed.</summary>
/// <param name="Name">The quota, one of <see cref="QuotaKeys"/>.</param>
/// <param name="Value">Its new value; null removes it.</param>
public readonly record struct QuotaChange(string Name, double? Value);

/// <summary>Changes one entity's quotas. Removing the last quota removes the entity.</summary>
/// <param name="Entity">The quota entity.</param>
/// <param name="Changes">The quotas to set or remove. Other quotas are unchanged.</param>
public sealed record SetQuotasRecord(QuotaEntity Entity, ImmutableArray<QuotaChange> Changes) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetQuotas;
}
