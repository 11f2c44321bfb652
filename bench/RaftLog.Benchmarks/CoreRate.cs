using RaftLog.Simulation.Consensus;

namespace RaftLog.Benchmarks;

/// <summary>Proposals per second of CPU time, on one core.</summary>
internal static class CoreRate
{
    private const int Proposals = 2_000_000;

    internal static void Print()
    {
        foreach (var batch in (int[])[1, 16, 256, 2048])
        {
            var group = new CoreGroup();
            Run(group, batch, Proposals / 4);
            var before = Environment.CpuUsage.TotalTime;
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            Run(group, batch, Proposals);
            var seconds = (Environment.CpuUsage.TotalTime - before).TotalSeconds;
            allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
            Console.WriteLine(
                $"{batch, 5} proposals a round: {Proposals / seconds / 1e6:F2} M proposals/s, {seconds * 1e9 / Proposals:F0} ns each, {allocated} B allocated"
            );
        }
    }

    private static void Run(CoreGroup group, int batch, int proposals)
    {
        for (var done = 0; done < proposals; done += batch)
            group.ProposeAndComplete(batch);
    }
}
