using BenchmarkDotNet.Running;
using RaftLog.Benchmarks;

// dotnet run -c Release --project bench/RaftLog.Benchmarks -- --filter '*Crc32C*' --job short
//   dotnet run -c Release --project bench/RaftLog.Benchmarks -- core
// The latter measures CPU time, so its result is meaningful on a busy machine too.
if (args is ["core"])
{
    CoreRate.Print();
    return;
}

// dotnet run -c Release --project bench/RaftLog.Benchmarks -- embedded
if (args is ["embedded"])
{
    await EmbeddedStarts.PrintAsync();
    return;
}

BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);
