namespace RaftLog.Cli.Clusters;

/// <summary>A cluster health problem.</summary>
/// <param name="IsCritical">True if clients are currently affected.</param>
/// <param name="Code">A stable identifier for scripts.</param>
/// <param name="Problem">A one-sentence description.</param>
/// <param name="Advice">The suggested fix.</param>
internal sealed record Finding(bool IsCritical, string Code, string Problem, string Advice)
{
    internal Row ToRow() => new() { { "severity", IsCritical ? "error" : "warning" }, { "code", Code }, { "problem", Problem }, { "try", Advice } };
}
