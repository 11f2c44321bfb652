using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>Identifies the history of a broker's metadata log in the handshake (ADR 0008).</summary>
/// <param name="Origin">A hash of the cluster's bootstrap record.</param>
/// <param name="MetadataTerm">The term of the broker's metadata replica, which shows a metadata recovery.</param>
/// <param name="Length">The length of the lineage that the broker knows to be committed.</param>
/// <param name="Latest">The latest id of that lineage; 0 if the lineage is empty.</param>
public readonly record struct MetadataHistoryId(Guid Origin, Term MetadataTerm, long Length, long Latest);

/// <summary>Decides whether a peer with this broker's cluster id also shares its history. Must not block.</summary>
public interface IHistoryCheck
{
    /// <summary>This broker's current position.</summary>
    MetadataHistoryId Position { get; }

    /// <summary>Returns the reason to reject the peer and the remedy, or null to accept the peer.</summary>
    string? Check(NodeId peer, MetadataHistoryId position);
}
