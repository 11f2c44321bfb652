using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Transactions;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>One metric of a case: the ratio of RaftLog to the rival, with its required bound and its goal.</summary>
/// <param name="Name">The metric's name.</param>
/// <param name="Value">Extracts the metric from a run.</param>
/// <param name="Must">The pass/fail bound.</param>
/// <param name="Aim">The goal.</param>
/// <param name="IsMoreBetter">True for rates, false for costs.</param>
internal sealed record Criterion(
    string Name,
    Func<Measurement, double> Value,
    double Must,
    double Aim,
    bool IsMoreBetter
)
{
    internal static Criterion Throughput(double must, double aim) =>
        new("MB/s", static m => m.MegabytesPerSecond, must, aim, IsMoreBetter: true);

    internal static Criterion Rate(double must, double aim) =>
        new("records/s", static m => m.RecordsPerSecond, must, aim, IsMoreBetter: true);

    internal static Criterion Commits(double must, double aim) =>
        new(
            "commits/s",
            static m => m.RecordsPerSecond / TransactionLoad.RecordsOfTransaction,
            must,
            aim,
            IsMoreBetter: true
        );

    internal static Criterion CpuPerGigabyte(double must, double aim) =>
        new("CPU s/GB", static m => m.CpuSecondsPerGigabyte, must, aim, IsMoreBetter: false);

    internal static Criterion CpuPerRecord(double must, double aim) =>
        new("CPU us/record", static m => m.CpuMicrosecondsPerRecord, must, aim, IsMoreBetter: false);

    internal static Criterion Memory(double must, double aim) =>
        new("peak MB", static m => m.PeakBytes / 1e6, must, aim, IsMoreBetter: false);

    internal static Criterion Outage(double must, double aim) =>
        new("longest delay ms", static m => m.Latency?.MaxMs ?? double.NaN, must, aim, IsMoreBetter: false);

    internal static Criterion P50(double must, double aim) =>
        new("p50 ms", static m => m.Latency?.P50Ms ?? double.NaN, must, aim, IsMoreBetter: false);

    internal static Criterion P99(double must, double aim) =>
        new("p99 ms", static m => m.Latency?.P99Ms ?? double.NaN, must, aim, IsMoreBetter: false);

    internal static Criterion NeighbourP99(double must, double aim) =>
        new("neighbour's p99 ms", static m => m.NeighbourLatency?.P99Ms ?? double.NaN, must, aim, IsMoreBetter: false);

    internal string Verdict(double ratio)
    {
        if (double.IsNaN(ratio))
            return "not measured";
        if (IsMoreBetter ? ratio >= Aim : ratio <= Aim)
            return "aim";
        return (IsMoreBetter ? ratio >= Must : ratio <= Must) ? "must" : "MISSED";
    }
}
