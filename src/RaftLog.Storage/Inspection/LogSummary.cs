namespace RaftLog.Storage.Inspection;

/// <summary>The result of inspecting one log.</summary>
/// <param name="Folder">Its folder.</param>
/// <param name="Segments">The number of segments.</param>
/// <param name="Entries">The number of intact entries.</param>
/// <param name="Bytes">The total size of the segments.</param>
/// <param name="Findings">The anomalies, in log order.</param>
public sealed record LogSummary(string Folder, int Segments, long Entries, long Bytes, IReadOnlyList<Finding> Findings);
