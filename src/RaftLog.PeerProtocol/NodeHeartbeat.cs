using RaftLog.Raft;

namespace RaftLog.PeerProtocol;

/// <summary>A broker's periodic message to each other broker, which shows that the sender is alive.</summary>
/// <param name="Digest">
/// The quiesced groups that the sender leads and the recipient follows (<see cref="QuiescedGroups.DigestTowards"/>).
/// </param>
/// <param name="Disk">The sender's disk.</param>
/// <param name="Space">The sender's free space.</param>
public readonly record struct NodeHeartbeat(
    QuiesceDigest Digest,
    DiskReport Disk = default,
    SpaceReport Space = default
);
