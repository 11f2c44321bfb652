using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Tiering;

/// <summary>The index at the end of a data object.</summary>
/// <param name="Blocks">The blocks, in order.</param>
/// <param name="Aborted">
/// The aborted transactions with batches in the object. The list is final even if a marker is in a later object,
/// because only offsets below the last stable offset are uploaded.
/// </param>
internal sealed record ObjectFooter(ObjectFooter.Block[] Blocks, AbortedTransaction[] Aborted)
{
    internal AbortedHistory History => field ??= AbortedHistory.Of(Aborted);

    internal static ObjectFooter Read(byte[] bytes) =>
        RemoteFormat.Decode(RemoteKind.Footer, bytes, static reader => new ObjectFooter(
            reader.ReadList(() =>
                new Block(
                    reader.ReadSmallNumber(),
                    reader.ReadSmallNumber(),
                    (uint)reader.ReadNumber(),
                    reader.ReadNumber(),
                    EntryBoundary.Read(reader)
                )
            ),
            reader.ReadList(() => new AbortedTransaction(reader.ReadNumber(), reader.ReadOffset(), reader.ReadOffset()))
        ));

    internal byte[] ToBytes() => RemoteFormat.Encode(RemoteKind.Footer, writer =>
        {
            writer.WriteList(Blocks, block =>
            {
                writer.WriteNumbers(block.Position, block.Bytes, block.Crc, block.MaxTimestampMs);
                block.End.Write(writer);
            });
            writer.WriteList(Aborted, each =>
                writer.WriteNumbers(each.ProducerId, each.FirstOffset.Value, each.LastOffset.Value)
            );
        });

    /// <summary>Consecutive entries that are read, verified and cached together.</summary>
    internal readonly record struct Block(int Position, int Bytes, uint Crc, long MaxTimestampMs, EntryBoundary End);
}
