namespace RaftLog.LogChecker;

/// <summary>An anomaly and its description.</summary>
public sealed record Finding(Anomaly Anomaly, int Partition, string What)
{
    public override string ToString() => $"{Anomaly} in partition {Partition}: {What}";
}
