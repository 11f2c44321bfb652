namespace RaftLog.Chaos.Histories;

/// <summary>An anomaly and its description.</summary>
internal sealed record Finding(Anomaly Anomaly, int Partition, string What)
{
    public override string ToString() => $"{Anomaly} in partition {Partition}: {What}";
}
