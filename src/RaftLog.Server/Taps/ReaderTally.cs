using RaftLog.Server.Connections;

namespace RaftLog.Server.Taps;

/// <summary>How a client has fetched a partition.</summary>
/// <param name="Client">The client.</param>
/// <param name="Offset">What it asked for last.</param>
/// <param name="RepeatedOffset">From where it got records most often; null when it got none twice.</param>
/// <param name="Times">How often.</param>
internal sealed record ReaderTally(ClientName Client, long Offset, long? RepeatedOffset, int Times);
