namespace RaftLog.Simulator;

/// <summary>States that some run must reach, or the runs prove little. Every one is named here, so that one never reached is seen.</summary>
internal static class Points
{
    internal static readonly string[] All =
    [
        "leader elected", "leader elected by suspects", "leader stepped down", "log truncated", "two entries truncated at once",
        "committed entry of an older term", "snapshot installed", "log trimmed", "entries for a follower read from disk",
        "produce acknowledged", "produce retried", "produce refused by a follower", "duplicate recognised", "too few replicas",
        "read confirmed", "read confirmed by a follower", "read failed", "lease read", "lease refused", "consumer read",
        "configuration committed", "joint configuration", "two voters changed at once", "learner added", "learner promoted", "voter removed",
        "lost member replaced", "lost log refilled", "disk rolled back", "log that went back filled up", "replica created late", "group created one by one",
        "cluster formed", "cluster formed after a restart", "forming went on after a restart", "look without an answer", "wiped node joined as a stranger",
        "leader fell asleep", "leader woke", "suspect replica", "suspicion lifted", "replica damaged", "damage found by a reader", "decay without a spare copy", "every replica corrupt and repaired", "replica failed by a sync", "failed replica opened again", "damaged replica opened again", "disk full", "room again",
        "transaction committed", "transaction aborted", "transaction timed out", "markers inherited", "repeated marker recognised", "coordinator fenced",
        "verification overtaken by a marker", "committed record read", "aborted record dropped",
        "log compacted", "tombstone gone", "gap committed", "shortened batch committed", "copy left behind by compaction",
        "committed by a witness's word", "witness overtaken",
        "all brokers restored from copies", "reassignment to a broker that is down", "metadata leader elected by suspects", "unclean election", "no log left",
        "stopped in order", "stop cut short", "stopped with unsynced entries", "checkpoint used", "start cut short", "unreadable end given back", "crash in a flush", "crash lost what was not flushed", "crash while starting", "all down at once", "unacknowledged loss reported",
        "message to a node that is down", "message across incarnations", "clock jumped by years",
    ];
}
