namespace RaftLog.Records;

/// <summary>A header to be written with a record.</summary>
/// <param name="Key">The header key, encoded as UTF-8.</param>
/// <param name="Value">The header value. Null is distinct from empty.</param>
public readonly record struct RecordHeader(string Key, byte[]? Value);
