namespace RaftLog.Client.Reading;

/// <summary>A reader's options without its types, checked.</summary>
/// <param name="WaitMax">How long a broker waits for records.</param>
/// <param name="BytesMax">Bytes of one answer.</param>
/// <param name="PartitionBytesMax">Bytes of one partition in it.</param>
/// <param name="Isolation">Which records of transactions.</param>
internal sealed record FetchLimits(TimeSpan WaitMax, int BytesMax, int PartitionBytesMax, Isolation Isolation);
