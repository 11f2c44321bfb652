namespace RaftLog.Chaos.Replicas;

/// <summary>A replica's log entry, with a fingerprint of the fields that must match on every replica.</summary>
internal readonly record struct ReplicaEntry(long Index, int Term, byte Kind, long BaseOffset, long Fingerprint);
