namespace RaftLog.Client.Reading;

/// <summary>A reader's options without its types, checked.</summary>
/// <param name="WaitMax">How long a broker waits for records.</param>
/// <param name="BytesMax">Bytes of one answer.</param>
/// <param name="PartitionBytesMax">Bytes of one partition in it.</param>
/// <param name="Isolation">Which records of transactions.</param>
internal sealed record FetchLimits(TimeSpan WaitMax, int BytesMax, int PartitionBytesMax, Isolation Isolation)
{
    /// <summary>A fetch that lacks only its partitions. It has no session (KIP-227): that pays off with many partitions that are silent.</summary>
    internal FetchRequest NewRequest() =>
        new() { MaxWaitMs = (int)WaitMax.TotalMilliseconds, MinBytes = 1, MaxBytes = BytesMax, SessionEpoch = -1, IsolationLevel = Isolation.Level() };
}
