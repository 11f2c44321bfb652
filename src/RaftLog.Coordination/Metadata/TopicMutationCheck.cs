using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// A final check on each topic that is about to change, called after all other validation. It runs inside the decision,
/// so no other change can intervene. Only the leader makes decisions, so the check may use state that is not
/// replicated.
/// </summary>
/// <param name="topic">The topic's name.</param>
/// <param name="partitions">The number of partitions created or deleted.</param>
/// <returns>The error for the client, or null to allow the change.</returns>
public delegate (ErrorCode Error, string? Message)? TopicMutationCheck(string topic, int partitions);
