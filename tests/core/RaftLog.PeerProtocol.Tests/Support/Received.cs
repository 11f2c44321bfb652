namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>A message as it arrived, with copies of the bytes.</summary>
internal sealed record Received(
    RaftGroupId Group,
    RaftMessage Message,
    LogEntry[] Entries,
    string[] Payloads,
    string? Chunk
);
