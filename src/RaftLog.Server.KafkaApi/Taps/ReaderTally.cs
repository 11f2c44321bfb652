using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.KafkaApi.Taps;

/// <summary>A summary of one client's fetches from a partition.</summary>
/// <param name="Offset">The last fetch offset.</param>
/// <param name="RepeatedOffset">The fetch offset that returned records most often; null if none did so twice.</param>
/// <param name="Times">The number of fetches that returned records at that offset.</param>
/// <param name="IsDenied">True if the ACLs denied the last fetch.</param>
/// <param name="DeniedGroup">The client's group whose ACL denied it, if any.</param>
/// <param name="IsTooOld">True if a fetch failed because its version cannot carry the records.</param>
internal sealed record ReaderTally(
    ClientName Client,
    long Offset,
    long? RepeatedOffset,
    int Times,
    bool IsDenied = false,
    string? DeniedGroup = null,
    bool IsTooOld = false
);
