using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Hosting;

/// <summary>The empty state machine of a witness, whose log has no records (ADR 0012).</summary>
internal sealed class WitnessState : RecordlessState
{
    public override void Replay(in LogEntry entry, ReadOnlySpan<byte> payload) =>
        Invariant.Check(entry.Kind == EntryKind.Gap);

    protected override void OnCommitted(LogIndex index)
    {
        // A witness serves no reads.
    }

    public override void WriteSnapshot(IBufferWriter<byte> output)
    {
        // There is no state to write. The log itself stores the terms.
    }

    public override void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
    {
        // A witness does not need the partition state in a leader's snapshot.
    }
}
