namespace RaftLog.Records;

/// <summary>A record of a produced batch that its topic does not accept.</summary>
/// <param name="Index">The record's zero-based index in the batch.</param>
/// <param name="Reason">The validation error.</param>
/// <param name="Value">The record's timestamp in ms, or its offset delta if the delta is the invalid field.</param>
public readonly record struct RecordRejection(int Index, BatchValidationResult Reason, long Value);
