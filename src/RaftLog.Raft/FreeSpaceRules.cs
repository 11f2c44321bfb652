using System.Collections.ObjectModel;
using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// Decides which members get records while disks are filling up (ADR 0042). A member without space gets them only if
/// the group cannot commit without it, and the driver then proposes no further records. These rules only delay
/// messages, so they do not affect safety.
/// </summary>
internal sealed class FreeSpaceRules(ReplicaState state, PeerSet peers)
{
    /// <summary>No entry after this index holds records.</summary>
    private LogIndex _lastRecordIndex;

    public IReadOnlyDictionary<NodeId, SpaceLevel> Levels { get; set; } = ReadOnlyDictionary<NodeId, SpaceLevel>.Empty;

    /// <summary>Resets the state for a new leader term.</summary>
    public void Start() => _lastRecordIndex = state.Log.EndOffset > Offset.Zero ? state.Log.LastIndex : LogIndex.Zero;

    public void Appended(in LogEntry entry)
    {
        if (entry.Kind == EntryKind.Data)
            _lastRecordIndex = entry.Index;
    }

    /// <summary>A learner stops earlier than a voter, so that a reassignment cannot stop other partitions.</summary>
    public bool LacksSpace(Progress peer) =>
        Levels.Count > 0
        && !peer.IsWitness
        && Levels.GetValueOrDefault(peer.Member.Node) >= (peer.IsVoter ? SpaceLevel.Full : SpaceLevel.Low);

    /// <summary>True if the member gets no entries, because the next ones may hold records.</summary>
    public bool IsPaused(Progress peer) =>
        LacksSpace(peer) && !peer.IsSelf && peer.Next <= _lastRecordIndex && !IsNeededToCommit(peer);

    /// <summary>See <see cref="RaftNode.HasSpaceForRecords"/>.</summary>
    public bool HasSpaceForRecords(int replicasMin)
    {
        if (Levels.Count == 0)
            return true;
        var (full, copies) = (0, 0);
        foreach (var peer in peers.All)
        {
            full += peer.IsVoter && LacksSpace(peer) ? 1 : 0;
            copies += peer.IsVoter && !peer.IsWitness && CanAcknowledge(peer) ? 1 : 0;
        }

        return full == 0 || (copies >= replicasMin && peers.IsMajority(CanAcknowledge));
    }

    /// <summary>Of several full voters, only those that are closest to the log end are needed.</summary>
    private bool IsNeededToCommit(Progress peer) =>
        peer.IsVoter && !HasSpaceForRecords(replicasMin: 1) && peer.Ackable >= peers.AckableByReachableQuorum();

    private bool CanAcknowledge(Progress voter) =>
        !LacksSpace(voter) && (voter.IsSelf || (!voter.IsLost && (voter.IsWitness || !voter.IsBehind)));
}
