using System.Collections.Immutable;

namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Changes a group's configs. The group need not exist.</summary>
/// <param name="Changes">At most one change per name. A null value removes the config.</param>
public sealed record SetGroupConfigsRecord(string GroupId, ImmutableArray<ConfigChange> Changes) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetGroupConfigs;
}
