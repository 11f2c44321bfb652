using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Clusters;

/// <summary>Clients that produce to and consume from one topic during leader changes, and record a history.</summary>
internal interface IElectionLoad : IDisposable
{
    /// <summary>The clients' operations and their results.</summary>
    History History { get; }

    /// <summary>The time that each partition went without an acknowledgement.</summary>
    PartitionGaps Gaps { get; }

    /// <summary>
    /// The number of errors visible to the application: failed records, fatal errors and lost positions.
    /// </summary>
    int ClientErrors { get; }

    /// <summary>Stops producing, waits for in-flight records, lets the consumers catch up, and stops them.</summary>
    Task StopAsync();

    /// <summary>Reads the whole topic again with a new consumer.</summary>
    void ReadFinally();
}
