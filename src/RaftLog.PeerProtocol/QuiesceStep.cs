namespace RaftLog.PeerProtocol;

/// <summary>
/// A step of the protocol that quiesces a Raft group. The values are part of the wire format and are never reused.
/// </summary>
public enum QuiesceStep : byte
{
    /// <summary>Not a step.</summary>
    None = 0,

    /// <summary>The leader proposes to quiesce at the given term and last index.</summary>
    Offer = 1,

    /// <summary>A follower confirms that it has quiesced.</summary>
    Agreed = 2,

    /// <summary>
    /// A follower that had quiesced at the given term and index has woken. The leader should wake too.
    /// </summary>
    Woke = 3,
}
