using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>
/// Compares the broker with the machine's limit: a prototype that only receives, checks CRCs, appends to growing files,
/// replicates and acknowledges. Uses 16 KiB batches and 8 connections with 4 requests in flight.
/// </summary>
/// <param name="Title">The name of the shared workload.</param>
/// <param name="Ours">The broker.</param>
/// <param name="Prototype">The prototype in the same round.</param>
internal sealed record Ceiling(string Title, Contender Ours, Contender Prototype)
{
    internal const double Must = 0.5;
    internal const double Aim = 0.7;

    internal static IReadOnlyList<Ceiling> All(TimeSpan duration, TimeSpan warmUp)
    {
        var raw = new Workload
        {
            Driver = Driver.Raw,
            BatchBytes = 16 << 10,
            Duration = duration,
            WarmUp = warmUp,
        };
        return
        [
            new("1 broker, page cache", Ours(1, AcceptanceTable.InMemory(raw)), Prototype(SystemKind.Prototype, 1)),
            new("3 brokers, page cache", Ours(3, AcceptanceTable.InMemory(raw)), Prototype(SystemKind.Prototype, 3)),
            new(
                "3 brokers, fdatasync",
                Ours(3, AcceptanceTable.Fsynced(raw)),
                Prototype(SystemKind.PrototypeSynced, 3)
            ),
        ];

        static Contender Ours(int brokers, Workload workload) =>
            new(new SystemSpec(SystemKind.RaftLog, brokers), workload);

        Contender Prototype(SystemKind kind, int brokers) => new(new SystemSpec(kind, brokers), raw);
    }
}
