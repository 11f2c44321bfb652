namespace RaftLog.Client.Reading;

/// <summary>The validated, non-generic fetch options.</summary>
/// <param name="WaitMax">The maximum time that a broker waits for records.</param>
/// <param name="BytesMax">The maximum response size.</param>
/// <param name="PartitionBytesMax">The maximum bytes per partition in a response.</param>
/// <param name="Isolation">The isolation level.</param>
internal sealed record FetchLimits(TimeSpan WaitMax, int BytesMax, int PartitionBytesMax, Isolation Isolation);
