using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>A system and what is done to it.</summary>
/// <param name="System">Which.</param>
/// <param name="Workload">What.</param>
internal sealed record Contender(SystemSpec System, Workload Workload)
{
    internal bool Made(Measurement measurement) =>
        measurement.System == System
        && measurement.Family == Workload.Family
        && measurement.Promise == Workload.Promise;

    /// <inheritdoc/>
    public override string ToString() => $"{System}: {Workload.Name}";
}
