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

    /// <summary>
    /// Finds the footer in the last bytes of an object that has no catalog row; null if none is intact.
    /// </summary>
    internal static ObjectFooter? Find(ReadOnlySpan<byte> tail)
    {
        ReadOnlySpan<byte> header = [(byte)RemoteKind.Footer, RemoteFormat.Version];
        for (var start = tail.LastIndexOf(header); start >= 0; start = tail[..start].LastIndexOf(header))
        {
            if (RemoteFormat.IsIntact(tail[start..]))
                return Read(tail[start..].ToArray());
        }

        return null;
    }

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
