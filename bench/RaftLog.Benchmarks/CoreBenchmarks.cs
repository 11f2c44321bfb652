using BenchmarkDotNet.Attributes;
using RaftLog.Simulation.Consensus;

namespace RaftLog.Benchmarks;

/// <summary>
/// The Raft core alone: three replicas in memory on one core. A proposal is an entry of its own of 128 B with a
/// completion of its own; what is proposed together travels together.
/// </summary>
[MemoryDiagnoser]
public class CoreBenchmarks
{
    private const int Proposals = 16_384;
    private CoreGroup _group = new();

    /// <summary>How many proposals share a round.</summary>
    [Params(1, 16, 256, 2048)]
    public int Batch { get; set; }

    [GlobalSetup]
    public void Warm()
    {
        _group = new CoreGroup();
        for (var i = 0; i < 20; i++)
            _group.ProposeAndComplete(4096);
    }

    [Benchmark(OperationsPerInvoke = Proposals)]
    public void ProposeAndComplete()
    {
        for (var done = 0; done < Proposals; done += Batch)
            _group.ProposeAndComplete(Batch);
    }
}
