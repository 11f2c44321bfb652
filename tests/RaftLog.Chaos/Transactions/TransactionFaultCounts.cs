namespace RaftLog.Chaos.Transactions;

/// <summary>How often each thing happens in a run of the transactions suite.</summary>
/// <param name="Absences">A worker is out until its transaction has timed out and another has its partitions.</param>
/// <param name="OfBrokers">A coordinator or a leader is out for longer than an election takes.</param>
/// <param name="OfWorkers">A worker is out at the same time; at most as many.</param>
/// <param name="PowerCuts">Of all brokers. One kill -9 of all comes before them.</param>
internal sealed record TransactionFaultCounts(int Absences, int OfBrokers, int OfWorkers, int PowerCuts)
{
    internal int Total => Absences + OfBrokers + OfWorkers + 1 + PowerCuts;

    internal static TransactionFaultCounts? Named(string name) =>
        name switch
        {
            "short" => new(Absences: 2, OfBrokers: 9, OfWorkers: 6, PowerCuts: 2),
            "long" => new(Absences: 12, OfBrokers: 99, OfWorkers: 78, PowerCuts: 10),
            _ => null,
        };
}
