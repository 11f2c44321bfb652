namespace RaftLog.Raft;

/// <summary>
/// A witness has entries that its leader lacks. Every full replica voted for that leader, so none has those entries.
/// The witness must restart with an empty log and <see cref="RestoredState.IsRefilling"/> set.
/// </summary>
public sealed class WitnessOvertakenException()
    : Exception("The witness acknowledged entries that every full replica has lost.");
