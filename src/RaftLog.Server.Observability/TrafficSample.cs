namespace RaftLog.Server.Observability;

/// <summary>Cumulative produce and fetch traffic since broker startup.</summary>
internal readonly record struct TrafficSample(double RecordsIn, double BytesIn, double BytesOut)
{
    internal TrafficSample Plus(TrafficSample other) =>
        new(RecordsIn + other.RecordsIn, BytesIn + other.BytesIn, BytesOut + other.BytesOut);
}
