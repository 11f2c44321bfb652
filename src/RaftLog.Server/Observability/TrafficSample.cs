namespace RaftLog.Server.Observability;

/// <summary>What producers have sent and consumers were handed, since the broker's start.</summary>
internal readonly record struct TrafficSample(double RecordsIn, double BytesIn, double BytesOut)
{
    internal TrafficSample Plus(TrafficSample other) => new(RecordsIn + other.RecordsIn, BytesIn + other.BytesIn, BytesOut + other.BytesOut);
}
