using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups.Classic;

/// <summary>A member of a classic group, as it is now. Soft state but for what the group's record holds of it.</summary>
internal sealed class ClassicMember
{
    public required string Id { get; init; }

    /// <summary>Its static name (KIP-345); null for a dynamic member.</summary>
    public required string? InstanceId { get; init; }

    public required string ClientId { get; init; }

    public required string ClientHost { get; init; }

    public required int RebalanceTimeoutMs { get; set; }

    public required int SessionTimeoutMs { get; set; }

    /// <summary>What it offers, in its order of preference.</summary>
    public required ImmutableArray<MemberProtocol> Protocols { get; set; }

    /// <summary>What the leader assigned to it, opaque.</summary>
    public ReadOnlyMemory<byte> Assignment { get; set; }

    /// <summary>True until its first join is answered: it has not heard of its id for certain and cannot send heartbeats.</summary>
    public bool IsNew { get; set; }

    /// <summary>Its JoinGroup that waits.</summary>
    public ITicket? AwaitingJoin { get; set; }

    /// <summary>Its SyncGroup that waits.</summary>
    public ITicket? AwaitingSync { get; set; }

    /// <summary>True when it offers the same protocols with the same metadata.</summary>
    internal bool Offers(ImmutableArray<MemberProtocol> protocols)
    {
        if (Protocols.Length != protocols.Length) return false;
        for (var i = 0; i < protocols.Length; i++)
        {
            if (Protocols[i].Name != protocols[i].Name || !Protocols[i].Metadata.Span.SequenceEqual(protocols[i].Metadata.Span)) return false;
        }

        return true;
    }

    /// <summary>Its metadata for a protocol; empty when it does not offer it.</summary>
    internal ReadOnlyMemory<byte> MetadataFor(string? protocol)
    {
        foreach (var offered in Protocols)
        {
            if (offered.Name == protocol) return offered.Metadata;
        }

        return default;
    }
}
