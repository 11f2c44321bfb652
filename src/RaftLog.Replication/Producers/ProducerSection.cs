using System.Buffers;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.State;
using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Producers;

/// <summary>
/// The producers' part of the replicated state. It is stored in the head of a snapshot, without a tag.
/// <see cref="PartitionTransactions"/> applies transactional batches and markers to the same table.
/// </summary>
internal sealed class ProducerSection(ProducerTable producers) : IStateSection
{
    private static readonly SectionRules OwnRules = new()
    {
        CommandType = null,
        Tags = [],
        CompactionRemovesCommands = false,
        IsBackedUp = false,
    };

    public SectionRules Rules => OwnRules;

    public bool IsUsed => true;

    public long SnapshotBytes => producers.SnapshotBytes;

    /// <summary>Returns the time that the broker stamped on a batch; -1 if the producer's timestamps apply.</summary>
    internal static long LogAppendTimeOf(RecordBatchHeader header) =>
        header.TimestampType == TimestampType.LogAppendTime ? header.MaxTimestamp : -1;

    public void Replay(in LogEntry entry, ReadOnlySpan<byte> payload)
    {
        if (
            entry.Kind == EntryKind.Data
            && new RecordBatchHeader(payload) is { IsControl: false, IsTransactional: false } header
        )
            producers.Append(
                entry,
                header.ProducerId,
                header.ProducerEpoch,
                header.BaseSequence,
                LogAppendTimeOf(header)
            );
    }

    public void Committed(LogIndex index) { }

    public byte[]? ToCheckpoint() => null;

    public void WriteSnapshot(IBufferWriter<byte> output) => producers.WriteTo(output);

    public void Clear() => producers.Clear();

    public void Restore(LogIndex lastIndex, byte tag, ReadOnlySpan<byte> part) => producers.ReadFrom(part);
}
