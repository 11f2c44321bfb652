namespace RaftLog.Client.Reading;

/// <summary>The validated, non-generic fetch options.</summary>
internal sealed record FetchLimits(TimeSpan WaitMax, int BytesMax, int PartitionBytesMax, Isolation Isolation);
