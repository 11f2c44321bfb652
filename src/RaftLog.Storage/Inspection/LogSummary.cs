namespace RaftLog.Storage.Inspection;

/// <summary>What was read of one log.</summary>
/// <param name="Folder">Its folder.</param>
/// <param name="Segments">How many it has.</param>
/// <param name="Entries">Those that read back.</param>
/// <param name="Bytes">The length of the segments.</param>
/// <param name="Findings">In the order of the log.</param>
public sealed record LogSummary(string Folder, int Segments, long Entries, long Bytes, IReadOnlyList<Finding> Findings);
