namespace RaftLog.Cli.Clusters;

/// <summary>Something that is wrong with a cluster.</summary>
/// <param name="IsCritical">True when clients suffer from it now.</param>
/// <param name="Code">What scripts know it by.</param>
/// <param name="Problem">A sentence.</param>
/// <param name="Advice">What to do.</param>
internal sealed record Finding(bool IsCritical, string Code, string Problem, string Advice)
{
    internal Row ToRow() => new() { { "severity", IsCritical ? "error" : "warning" }, { "code", Code }, { "problem", Problem }, { "try", Advice } };
}
