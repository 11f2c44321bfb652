using RaftLog.Records;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>The options of a run's group and producers.</summary>
internal sealed record Workload(
    MemberStyle Style,
    AckMode AckMode,
    GroupProtocol Protocol,
    Ordering Ordering,
    int Partitions,
    int FetchBytes,
    int CommitIntervalMs,
    int LingerMs,
    int DeliveryTimeoutMs,
    CompressionCodec Compression
)
{
    internal bool IsHosted => Style >= MemberStyle.Hosted;

    internal bool IsQueue => Style == MemberStyle.HostedQueue;

    internal bool HasTransactions => Style == MemberStyle.HostedExactlyOnce || AckMode == AckMode.Transactional;

    internal bool HasOutput => IsHosted || HasTransactions;
}

internal enum MemberStyle
{
    ReadAsync,
    ReadBatchesAsync,
    RunAsync,
    Hosted,
    HostedExactlyOnce,
    HostedQueue,
}

internal enum GroupProtocol
{
    Consumer,
    ClassicEager,
    ClassicCooperative,
}
