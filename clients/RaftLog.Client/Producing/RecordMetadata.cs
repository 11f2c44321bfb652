namespace RaftLog.Client;

/// <summary>The location of a written record.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">
/// The record's offset; -1 if the broker confirmed a duplicate but no longer knows its offset.
/// </param>
public readonly record struct RecordMetadata(string Topic, int Partition, long Offset);
