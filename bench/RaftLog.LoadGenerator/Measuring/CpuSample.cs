using System.Globalization;

namespace RaftLog.LoadGenerator.Measuring;

/// <summary>The work and the CPU time of one interval of a run.</summary>
/// <param name="Seconds">The length of the interval.</param>
/// <param name="Bytes">The bytes of record values that were processed.</param>
/// <param name="CpuSeconds">The CPU time of all processes of the system.</param>
/// <param name="JitSeconds">
/// The part of that CPU time that JIT compiler threads used; null if the processes cannot be inspected.
/// </param>
internal sealed record CpuSample(double Seconds, double Bytes, double CpuSeconds, double? JitSeconds)
{
    public double MegabytesPerSecond => Bytes / Seconds / 1e6;

    public double CpuSecondsPerGigabyte => CpuSeconds / (Bytes / 1e9);

    public double? JitShare => JitSeconds / CpuSeconds;

    /// <summary>Combines the intervals into one sample.</summary>
    internal static CpuSample Sum(IEnumerable<CpuSample> samples) =>
        samples.Aggregate(
            static (a, b) =>
                new CpuSample(
                    a.Seconds + b.Seconds,
                    a.Bytes + b.Bytes,
                    a.CpuSeconds + b.CpuSeconds,
                    a.JitSeconds + b.JitSeconds
                )
        );

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{MegabytesPerSecond:F2} MB/s, {CpuSecondsPerGigabyte:F2} CPU s/GB{(JitShare is { } share ? $", JIT {share * 100:F0} %" : "")}"
        );
}
