using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>A running system whose processes are measured. Disposing it deletes its data.</summary>
internal interface ISystemUnderTest : IAsyncDisposable
{
    /// <summary>The name in the tables.</summary>
    string Name { get; }

    /// <summary>The comma-separated bootstrap servers.</summary>
    string Bootstrap { get; }

    /// <summary>The brokers' certificate file; null without TLS.</summary>
    string? Certificate { get; }

    /// <summary>The processes whose CPU and memory are counted.</summary>
    IReadOnlyList<int> ProcessIds { get; }

    /// <summary>Reads the system's own metrics; null if it exposes none.</summary>
    Task<BrokerCounters?> ReadCountersAsync();
}
