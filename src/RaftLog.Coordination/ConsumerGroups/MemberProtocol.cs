namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// A protocol that a classic member supports: an assignor name and the member's metadata for that assignor.
/// </summary>
/// <param name="Metadata">For type <c>consumer</c>, a version and a subscription.</param>
public readonly record struct MemberProtocol(string Name, ReadOnlyMemory<byte> Metadata);
