namespace RaftLog.ClusterSimulator.Runtime;

/// <summary>A broken rule. Search for the name of its claim to find the check.</summary>
internal sealed record Violation(string Claim, string Detail)
{
    public override string ToString() => $"{Claim}: {Detail}";
}
