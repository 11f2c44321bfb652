namespace RaftLog.PeerProtocol;

/// <summary>
/// Tracks data directory generations ("ages"). A generation only increases. A directory that presents an outdated
/// generation was rolled back, and has lost the votes and acknowledged writes made after that generation.
/// </summary>
public interface IDirectoryGenerations
{
    /// <summary>
    /// The generation of this broker's directory. 0 means none, and peers then skip the rollback check.
    /// </summary>
    long LocalGeneration { get; }

    /// <summary>Returns the highest generation seen from the peer's earlier incarnations; 0 if none.</summary>
    long HighestBefore(PeerIdentity peer);

    /// <summary>
    /// Records the generation of a peer's directory. Completes when the record is durable, or the disk has failed.
    /// </summary>
    Task RecordPeerGenerationAsync(PeerIdentity peer, long age);

    /// <summary>
    /// Handles a peer's report that this broker's directory was rolled back. Completes when the generation exceeds
    /// <c>remembered</c> and this broker can no longer cast an unsafe vote. Until then, the peer gets no Raft messages.
    /// May be called repeatedly with the same generation.
    /// </summary>
    Task AdvancePastAsync(PeerIdentity peer, long remembered);
}
