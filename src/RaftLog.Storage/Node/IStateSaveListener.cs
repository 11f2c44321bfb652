using RaftLog.Primitives;

namespace RaftLog.Storage.Node;

/// <summary>Receives the result of a <see cref="StateJournal"/> save.</summary>
public interface IStateSaveListener
{
    /// <summary>
    /// Called on the flushing thread when a save is durable or has failed permanently. Must only post to the owner's
    /// mailbox.
    /// </summary>
    /// <param name="ticket">The ticket that <see cref="StateJournal.Save"/> returned.</param>
    /// <param name="failure">Null when the save is durable.</param>
    void OnStateSaved(RaftGroupId group, long ticket, StateJournalFailedException? failure);
}
