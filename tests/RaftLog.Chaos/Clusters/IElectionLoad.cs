using RaftLog.LogChecker;

namespace RaftLog.Chaos.Clusters;

/// <summary>
/// Clients that write and read one topic while its leaders change, and put what they do and learn into a history.
/// </summary>
internal interface IElectionLoad : IDisposable
{
    /// <summary>What was done and told.</summary>
    History History { get; }

    /// <summary>How long each partition went without an acknowledgement.</summary>
    PartitionGaps Gaps { get; }

    /// <summary>What the clients could not hide: records that failed, fatal errors, lost positions.</summary>
    int ClientErrors { get; }

    /// <summary>Ends sending, waits for what is under way, lets the readers catch up, and ends them.</summary>
    Task StopAsync();

    /// <summary>Reads everything once more, by a client that has seen nothing before.</summary>
    void ReadFinally();
}
