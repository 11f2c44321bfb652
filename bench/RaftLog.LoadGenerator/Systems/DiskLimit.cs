using System.Globalization;
using System.Text.Json;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>
/// Measures the highest rate at which the disk stores appends durably: fio's best result over write sizes, file counts,
/// preallocation and direct I/O. Each write is followed by an fdatasync.
/// </summary>
internal sealed class DiskLimit(string folder)
{
    private static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(1.5);

    private Job? _best;

    private static IEnumerable<Job> Jobs =>
        from mebibytes in (int[])[1, 4, 16]
        from files in (int[])[4, 16, 48]
        from isPreallocated in (bool[])[false, true]
        from isDirect in (bool[])[true, false]
        select new Job(mebibytes, files, isPreallocated, isDirect);

    internal static string? FindFio() =>
        Environment
            .GetEnvironmentVariable("PATH")
            ?.Split(Path.PathSeparator)
            .Select(static directory => Path.Combine(directory, "fio"))
            .FirstOrDefault(File.Exists);

    /// <summary>Runs the best job. Each record counts once for all its replicas, which share the disk.</summary>
    internal async Task<Measurement> RunAsync(SystemSpec spec, Workload workload, int round)
    {
        _best ??= await FindBestAsync();
        var control = DiskControl.MedianMs(folder);
        var bytesPerSecond = await RunAsync(_best, workload.Duration);
        return new Measurement
        {
            Round = round,
            System = spec,
            Family = workload.Family,
            Promise = workload.Promise,
            Records = (long)(bytesPerSecond / spec.Brokers / workload.RecordBytes),
            Seconds = 1,
            RecordBytes = workload.RecordBytes,
            CpuSeconds = double.NaN,
            ControlMs = Math.Max(control, DiskControl.MedianMs(folder)),
        };
    }

    private async Task<Job> FindBestAsync()
    {
        var results = new List<(Job Job, double BytesPerSecond)>();
        foreach (var job in Jobs)
        {
            results.Add((job, await RunAsync(job, TrialTime)));
            Console.WriteLine(FormattableString.Invariant($"fio, {job}: {results[^1].BytesPerSecond / 1e6:F0} MB/s"));
        }

        return results.MaxBy(static result => result.BytesPerSecond).Job;
    }

    private async Task<double> RunAsync(Job job, TimeSpan duration)
    {
        var files = Directory.CreateDirectory(Path.Combine(folder, $"fio-{Guid.NewGuid():N}"));
        try
        {
            string[] command = ["fio", "--name=append", $"--directory={files.FullName}", .. job.Options(duration)];
            var run = await new ProcessCommand(command) { InheritsErrors = true }.RunAsync(Timeout.InfiniteTimeSpan);
            if (run.ExitCode != 0)
                throw new IOException($"{string.Join(' ', command)} ended with {run.ExitCode}.");
            using var report = JsonDocument.Parse(run.Output);
            return report.RootElement.GetProperty("jobs")[0].GetProperty("write").GetProperty("bw_bytes").GetDouble();
        }
        finally
        {
            files.Delete(recursive: true);
            Native.SyncAll();
        }
    }

    private sealed record Job(int WriteMiB, int Files, bool IsPreallocated, bool IsDirect)
    {
        /// <summary>Sizes the files. On a faster disk the job ends early, and still reports its rate.</summary>
        private const int MebibytesPerSecondMax = 1024;

        internal IEnumerable<string> Options(TimeSpan duration) =>
            [
                "--rw=write",
                "--fdatasync=1",
                "--thread",
                "--group_reporting",
                "--output-format=json",
                Option("bs", WriteMiB, "m"),
                Option("numjobs", Files),
                Option(
                    "size",
                    Math.Max(4 * WriteMiB, (int)(MebibytesPerSecondMax * duration.TotalSeconds / Files)),
                    "m"
                ),
                Option("runtime", (int)duration.TotalMilliseconds, "ms"),
                Option("direct", IsDirect ? 1 : 0),
                IsPreallocated ? "--fallocate=native" : "--create_on_open=1",
            ];

        private static string Option(string name, int value, string unit = "") =>
            string.Create(CultureInfo.InvariantCulture, $"--{name}={value}{unit}");
    }
}
