using RaftLog.Protocol;

namespace RaftLog.Server.KafkaApi.Taps;

/// <summary>One partition's part of a fetch response.</summary>
/// <param name="DeniedGroup">The client's group whose ACL has denied the fetch, if any.</param>
internal readonly record struct FetchOutcome(long Offset, bool HasRecords, ErrorCode Error, string? DeniedGroup);
