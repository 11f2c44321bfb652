namespace RaftLog.Server.Mirroring.Sources;

/// <summary>
/// The maximum wait of one fetcher's requests. Kafka 3.6 and 3.7 cancel a read from tiered storage after that wait, and
/// respond without records (KAFKA-15776). Not thread-safe.
/// </summary>
internal sealed class FetchWait
{
    internal const int MsMin = 250;
    internal const int MsMax = 8000;

    internal int Ms { get; private set; } = MsMin;

    /// <summary>Returns false if the source withholds records even at the longest wait.</summary>
    /// <param name="isBehind">True if a requested offset was below its high watermark.</param>
    /// <param name="hasRecords">True if the response had any records.</param>
    internal bool Observe(bool isBehind, bool hasRecords)
    {
        var (isWithheld, wasLongest) = (isBehind && !hasRecords, Ms == MsMax);
        Ms =
            isWithheld ? Math.Min(2 * Ms, MsMax)
            : isBehind ? Ms
            : MsMin;
        return !(isWithheld && wasLongest);
    }
}
