using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>A leader's account of its partition's backup.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="End">The end of the records in the leader's last manifest; null without a valid manifest.</param>
/// <param name="Age">Every record that is older than this is in the backup; null if that is unknown.</param>
/// <param name="IsDetaching">True while objects in other folders remain to be copied.</param>
public readonly record struct UploadProgress(Term Term, Offset? End, TimeSpan? Age, bool IsDetaching);
