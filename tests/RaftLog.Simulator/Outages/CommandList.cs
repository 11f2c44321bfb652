using System.Buffers;
using System.Runtime.InteropServices;
using RaftLog.Replication.Replicas;

namespace RaftLog.Simulator.Outages;

/// <summary>The state machine of the simulated metadata group: the numbers of all commands in its log.</summary>
internal sealed class CommandList : IReplicatedState
{
    internal List<int> Commands { get; } = [];

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (entry.Kind == EntryKind.Command)
            Commands.Add(BitConverter.ToInt32(payload));
    }

    public void Committed(LogIndex index)
    {
        // Not needed: the invariants compare logs, and infer commits from acknowledgements.
    }

    public void WriteSnapshot(IBufferWriter<byte> output) =>
        output.Write(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(Commands)));

    public void Restore(LogIndex lastIndex, ReadOnlySpan<byte> snapshot)
    {
        Commands.Clear();
        Commands.AddRange(MemoryMarshal.Cast<byte, int>(snapshot));
    }
}
