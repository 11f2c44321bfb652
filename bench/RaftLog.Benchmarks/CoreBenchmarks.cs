using BenchmarkDotNet.Attributes;
using RaftLog.Simulation.Consensus;

namespace RaftLog.Benchmarks;

/// <summary>
/// The Raft core alone: three in-memory replicas on one CPU core. Each proposal is one 128 B entry with its own
/// completion. Proposals of one round are replicated together.
/// </summary>
[MemoryDiagnoser]
public class CoreBenchmarks
{
    private const int Proposals = 16_384;
    private CoreGroup _group = new();

    /// <summary>Proposals per round.</summary>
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
