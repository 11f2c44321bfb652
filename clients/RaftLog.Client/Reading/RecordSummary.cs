namespace RaftLog.Client.Reading;

/// <summary>The facts about a serialized record that the scheduling of its handler needs.</summary>
/// <param name="KeyHash">The hash of the key; null for a record without a key.</param>
/// <param name="Bytes">The size of the key, the value and the headers.</param>
internal readonly record struct RecordSummary(int? KeyHash, int Bytes);
