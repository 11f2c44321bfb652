namespace RaftLog.Coordination.Metadata.Records;

/// <summary>Adds or replaces a mirror.</summary>
/// <param name="Mirror">The new value.</param>
public sealed record SetMirrorRecord(MirrorImage Mirror) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetMirror;
}

/// <summary>Removes a mirror that no topic refers to.</summary>
/// <param name="Source">The name of its source.</param>
public sealed record RemoveMirrorRecord(string Source) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.RemoveMirror;
}

/// <summary>Replaces a topic's origin. A topic gets one only in the entry that creates the topic.</summary>
/// <param name="Mirror">The new value; null removes it.</param>
public sealed record SetTopicMirrorRecord(Guid TopicId, TopicMirror? Mirror) : MetadataRecord
{
    /// <inheritdoc/>
    public override MetadataRecordType Type => MetadataRecordType.SetTopicMirror;
}
