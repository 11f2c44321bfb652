using System.Buffers;
using System.Runtime.InteropServices;
using RaftLog.Replication.Replicas;

namespace RaftLog.Simulator.Outages;

/// <summary>The state machine of the simulated metadata group: the numbers of all commands in its log.</summary>
internal sealed class CommandList : RecordlessState
{
    internal List<int> Commands { get; } = [];

    public override void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.Kind == EntryKind.Command)
            Commands.Add(BitConverter.ToInt32(payload));
    }

    protected override void OnCommitted(LogIndex index)
    {
        // Not needed: the invariants compare logs, and infer commits from acknowledgements.
    }

    public override void WriteSnapshot(IBufferWriter<byte> output) =>
        output.Write(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(Commands)));

    public override void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
    {
        Commands.Clear();
        Commands.AddRange(MemoryMarshal.Cast<byte, int>(snapshot));
    }
}
