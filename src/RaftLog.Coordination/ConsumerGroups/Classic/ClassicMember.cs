using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>
/// The in-memory state of a classic group member. Only the fields in the group's record are persisted.
/// </summary>
internal sealed class ClassicMember
{
    public required string Id { get; init; }

    /// <summary>The <c>group.instance.id</c> (KIP-345); null for a dynamic member.</summary>
    public required string? InstanceId { get; init; }

    public required string ClientId { get; init; }

    public required string ClientHost { get; init; }

    public required int RebalanceTimeoutMs { get; set; }

    public required int SessionTimeoutMs { get; set; }

    /// <summary>The supported protocols, in order of preference.</summary>
    public required ImmutableArray<MemberProtocol> Protocols { get; set; }

    /// <summary>The opaque assignment from the group leader.</summary>
    public ReadOnlyMemory<byte> Assignment { get; set; }

    /// <summary>
    /// True until the member's first JoinGroup completes. Until then it may not know its id, and cannot send
    /// heartbeats.
    /// </summary>
    public bool IsNew { get; set; }

    public IRequestHandle? AwaitingJoin { get; set; }

    public IRequestHandle? AwaitingSync { get; set; }

    /// <summary>True if the member has exactly these protocols, with the same metadata.</summary>
    internal bool SupportsProtocol(ImmutableArray<MemberProtocol> protocols)
    {
        if (Protocols.Length != protocols.Length)
            return false;
        for (var i = 0; i < protocols.Length; i++)
        {
            if (
                Protocols[i].Name != protocols[i].Name
                || !Protocols[i].Metadata.Span.SequenceEqual(protocols[i].Metadata.Span)
            )
                return false;
        }

        return true;
    }

    /// <summary>Returns the member's metadata for a protocol; empty if the member does not support it.</summary>
    internal ReadOnlyMemory<byte> MetadataFor(string? protocol)
    {
        foreach (var offered in Protocols)
        {
            if (offered.Name == protocol)
                return offered.Metadata;
        }

        return default;
    }

    internal MemberIdentity IdentityIn(Group group) => new(group.Id, ClientId, ClientHost);
}
