namespace RaftLog.Client.Reading;

/// <summary>A partition in a fetch response.</summary>
/// <param name="Index">The partition's index among those that were to be fetched.</param>
/// <param name="Data">Its records, or its error.</param>
internal readonly record struct FetchRow(int Index, FetchResponse.PartitionData Data);
