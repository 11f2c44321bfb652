using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>A system and its workload.</summary>
/// <param name="System">The system under test.</param>
/// <param name="Workload">The workload to run.</param>
internal sealed record Contender(SystemSpec System, Workload Workload)
{
    internal bool Made(Measurement measurement) =>
        measurement.System == System
        && measurement.Family == Workload.Family
        && measurement.Promise == Workload.Promise;

    /// <inheritdoc/>
    public override string ToString() => $"{System}: {Workload.Name}";
}
