using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Replication.Producers;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// A transaction that has records in a partition's objects, while its marker is beyond the tiered end. Its outcome is
/// known, because only stable offsets are uploaded.
/// </summary>
/// <param name="LastBatch">The base offset of its last uploaded batch.</param>
internal readonly record struct CutTransaction(long ProducerId, short Epoch, Offset LastBatch, bool IsAborted)
{
    internal static CutTransaction Read(BinaryReader reader) =>
        new(reader.ReadNumber(), checked((short)reader.ReadNumber()), reader.ReadOffset(), reader.ReadNumber() != 0);

    internal void Write(BinaryWriter writer) =>
        writer.WriteNumbers(ProducerId, Epoch, LastBatch.Value, IsAborted ? 1 : 0);

    internal TransactionMarker ToMarker(long timestampMs) =>
        new(
            IsAborted ? ControlRecordType.Abort : ControlRecordType.Commit,
            ProducerId,
            Epoch,
            MarkerMetadata.NoCoordinator,
            timestampMs
        );
}
