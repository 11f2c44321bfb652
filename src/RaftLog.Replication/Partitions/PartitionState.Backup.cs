using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Tiering;

namespace RaftLog.Replication.Partitions;

/// <content>The part of the state that a backup carries to another cluster.</content>
internal sealed partial class PartitionState
{
    private const int HeadBytes = 1 + 8;

    /// <summary>
    /// Returns a snapshot's sections, except those that describe the source's log and transactions. A new section is
    /// therefore backed up and restored unless it is listed here.
    /// </summary>
    internal static byte[] SectionsToRestore(ReadOnlySpan<byte> snapshot)
    {
        var kept = new ArrayBufferWriter<byte>();
        var rest = snapshot[(HeadBytes + NoProducers().ReadFrom(snapshot[HeadBytes..]))..];
        while (!rest.IsEmpty)
        {
            var length = SectionLength(rest);
            if (rest[0] is not (TransactionsSection or CompactionSection or UndecidedSection or CatalogSection))
                kept.Write(rest[..length]);
            rest = rest[length..];
        }

        return kept.WrittenSpan.ToArray();
    }

    /// <summary>Builds the snapshot of a restored partition, which knows no producers.</summary>
    internal static byte[] RestoredSnapshot(Offset logStart, RemoteCatalog catalog, ReadOnlySpan<byte> sections)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([SnapshotVersionWithSections]);
        BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(sizeof(long)), logStart.Value);
        output.Advance(sizeof(long));
        NoProducers().WriteTo(output);
        WriteCatalog(output, catalog);
        output.Write(sections);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns the share groups in the sections of a manifest; null without that section.</summary>
    internal static ShareCommand? ReadShares(ReadOnlySpan<byte> sections) =>
        FindSection(sections, SharesSection) is { } found
            ? ShareCommand.Read(sections[found][SectionHeadBytes..])
            : null;

    /// <summary>Replaces the share groups in the sections of a manifest.</summary>
    internal static byte[] WithShares(ReadOnlySpan<byte> sections, ShareCommand checkpoint)
    {
        var (old, bytes) = (FindSection(sections, SharesSection) ?? ^0.., checkpoint.ToBytes());
        var output = new ArrayBufferWriter<byte>();
        output.Write(sections[..old.Start]);
        BeginSection(output, SharesSection, bytes.Length);
        output.Write(bytes);
        output.Write(sections[old.End..]);
        return output.WrittenSpan.ToArray();
    }

    private static Range? FindSection(ReadOnlySpan<byte> sections, byte tag)
    {
        for (var start = 0; start < sections.Length; start += SectionLength(sections[start..]))
        {
            if (sections[start] == tag)
                return start..(start + SectionLength(sections[start..]));
        }

        return null;
    }

    private static int SectionLength(ReadOnlySpan<byte> section) =>
        SectionHeadBytes + BinaryPrimitives.ReadInt32LittleEndian(section[1..]);

    private static void WriteCatalog(IBufferWriter<byte> output, RemoteCatalog catalog)
    {
        var command = catalog.ToBytes();
        BeginSection(output, CatalogSection, command.Length);
        output.Write(command);
    }

    private static ProducerTable NoProducers() => new(new ProducerLimits(long.MaxValue));
}
