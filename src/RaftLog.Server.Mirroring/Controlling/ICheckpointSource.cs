namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>Reads the parts of a <see cref="Checkpoint"/>. A method throws if the source cannot be read.</summary>
internal interface ICheckpointSource
{
    /// <summary>Omits the partitions that do not respond.</summary>
    Task<Dictionary<TopicPartition, long>> ReadStartsAsync(List<TopicImage> topics, CancellationToken ct);

    Task<GroupSurvey> ReadPositionsAsync(List<TopicImage> topics, CancellationToken ct);

    /// <summary>Covers every topic and partition that the mirror selects at this moment.</summary>
    Task<SourceEnds> ReadEndsAsync(CancellationToken ct);

    /// <summary>False if a later leader may have other records below these ends.</summary>
    Task<bool> StillHasAsync(SourceEnds ends, CancellationToken ct);
}
