namespace RaftLog.Client.Admin;

/// <summary>The result of one partition's election.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Problem">Null if the partition has a new leader.</param>
/// <param name="Loss">A RaftLog broker's sentence about the records that an unclean election may have lost.</param>
internal sealed record ElectionOutcome(TopicPartition Partition, Problem? Problem, string? Loss);
