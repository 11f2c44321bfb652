namespace RaftLog.Chaos.Transactions;

/// <summary>The number of faults of each kind in a run of the transactions suite.</summary>
/// <param name="Absences">
/// Worker outages that last until the transaction times out and another worker takes over the partitions.
/// </param>
/// <param name="OfBrokers">Coordinator or leader outages that last longer than an election.</param>
/// <param name="OfWorkers">The number of those broker outages that coincide with a worker outage.</param>
/// <param name="PowerCuts">Full-cluster power cuts, preceded by one full-cluster SIGKILL.</param>
internal sealed record TransactionFaultCounts(int Absences, int OfBrokers, int OfWorkers, int PowerCuts)
{
    internal int Total => Absences + OfBrokers + OfWorkers + 1 + PowerCuts;

    internal static TransactionFaultCounts Named(string name) =>
        name switch
        {
            "short" => new(Absences: 2, OfBrokers: 9, OfWorkers: 6, PowerCuts: 2),
            "long" => new(Absences: 12, OfBrokers: 99, OfWorkers: 78, PowerCuts: 10),
            _ => throw new ArgumentException($"Unknown plan '{name}'.", nameof(name)),
        };
}
