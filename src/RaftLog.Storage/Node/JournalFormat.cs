using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Storage.Node;

internal enum JournalRecordKind : byte
{
    /// <summary>The replica exists and this is its hard state.</summary>
    State = 1,

    Deleted = 2,
}

/// <summary>The content of a journal record, without its position fields.</summary>
internal readonly record struct JournalRecord(RaftGroupId Group, JournalRecordKind Kind, JournaledReplica State);

/// <summary>The fields that bind a record to its position in the journal.</summary>
/// <param name="Slot">The slot number; the first record has slot 1.</param>
/// <param name="PreviousCrc">The CRC of the record before it, or of the header.</param>
/// <param name="SyncedSlots">The last slot that was durable when this record was written.</param>
internal readonly record struct JournalPosition(uint Slot, uint PreviousCrc, uint SyncedSlots);

/// <summary>
/// Reads and writes the 64-byte slots of <c>state.journal</c>, all numbers little-endian, uuids in big-endian byte
/// order (docs/internals/log-format.md, "State journal").
/// </summary>
/// <remarks>
/// <code>
/// header (slot 0)                            record (slot 1 and up)
///  0  4 magic "RLSJ"                          0  4 CRC-32C of bytes 4-63, seeded with the header's
///  4  2 version = 1                           4  4 CRC of the previous record (of the header for slot 1)
///  6  2 zero                                  8  4 slot
///  8 16 node uuid                            12 16 topic id
/// 24  8 generation, +1 with each rewrite     28  4 partition
/// 32  4 records written with the header      32  4 term
/// 36 24 zero                                 36  4 vote, -1 for none
/// 60  4 CRC-32C of bytes 0-59                40  4 synced slots
///                                            44 16 replica uuid
///                                            60  1 kind: 1 state, 2 deleted
///                                            61  1 flags: 1 memory durability, 2 suspect, 4 has a log, 8 refilling
///                                            62  2 end mark 5A A5
/// </code>
/// A torn record lacks at least four bits of the end mark, so it cannot be mistaken for a complete record with one
/// flipped bit.
/// </remarks>
internal static class JournalFormat
{
    public const int SlotBytes = 64;
    public const ushort Version = 1;

    private const uint Magic = 0x4A534C52; // "RLSJ"
    private const int HeaderCrcAt = 60;
    private const ushort EndMark = 0xA55A;

    /// <param name="nodeUuid">The uuid of the node that owns the journal.</param>
    /// <param name="generation">The file's generation, which increases with each rewrite.</param>
    /// <param name="records">
    /// The number of records that are durable before this file replaces the old file. Finding fewer later means
    /// corruption.
    /// </param>
    /// <returns>The header's CRC.</returns>
    public static uint WriteHeader(Span<byte> slot, Guid nodeUuid, long generation, uint records = 0)
    {
        slot[..SlotBytes].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(slot, Magic);
        BinaryPrimitives.WriteUInt16LittleEndian(slot[4..], Version);
        WriteUuid(slot[8..], nodeUuid);
        BinaryPrimitives.WriteInt64LittleEndian(slot[24..], generation);
        BinaryPrimitives.WriteUInt32LittleEndian(slot[32..], records);
        var crc = Crc32C.Compute(slot[..HeaderCrcAt]);
        BinaryPrimitives.WriteUInt32LittleEndian(slot[HeaderCrcAt..], crc);
        return crc;
    }

    /// <summary>
    /// Creates the error for a journal from a newer version, whose message must not suggest corruption.
    /// </summary>
    public static StateJournalCorruptException UnsupportedVersion(string problem) =>
        new(
            $"{StateJournal.Path} {problem}. Start the broker with the version that wrote it, or a later one. Nothing was changed."
        );

    /// <summary>Reads the header. Returns false and the reason if it is invalid.</summary>
    /// <exception cref="StateJournalCorruptException">The header is intact but has an unsupported version.</exception>
    public static bool TryReadHeader(
        ReadOnlySpan<byte> slot,
        out Guid nodeUuid,
        out long generation,
        out uint crc,
        out string problem
    )
    {
        (nodeUuid, generation, crc) = (Guid.Empty, 0, 0);
        problem = "it is shorter than its header";
        if (slot.Length < SlotBytes)
            return false;
        problem = "its header's checksum does not match";
        crc = BinaryPrimitives.ReadUInt32LittleEndian(slot[HeaderCrcAt..]);
        if (crc != Crc32C.Compute(slot[..HeaderCrcAt]))
            return false;
        var version = BinaryPrimitives.ReadUInt16LittleEndian(slot[4..]);
        problem = "it has an invalid magic number";
        if (BinaryPrimitives.ReadUInt32LittleEndian(slot) != Magic)
            return false;
        if (version != Version)
            throw UnsupportedVersion(
                $"has format {version}, but this version of RaftLog supports formats up to {Version}"
            );
        nodeUuid = new Guid(slot.Slice(8, 16), bigEndian: true);
        generation = BinaryPrimitives.ReadInt64LittleEndian(slot[24..]);
        return true;
    }

    /// <summary>Writes a record and returns its CRC, which the next record stores.</summary>
    public static uint WriteRecord(
        Span<byte> slot,
        in JournalRecord record,
        in JournalPosition position,
        uint headerCrc
    )
    {
        BinaryPrimitives.WriteUInt32LittleEndian(slot[4..], position.PreviousCrc);
        BinaryPrimitives.WriteUInt32LittleEndian(slot[8..], position.Slot);
        WriteUuid(slot[12..], record.Group.TopicId);
        BinaryPrimitives.WriteInt32LittleEndian(slot[28..], record.Group.Partition);
        BinaryPrimitives.WriteInt32LittleEndian(slot[32..], record.State.Term.Value);
        BinaryPrimitives.WriteInt32LittleEndian(slot[36..], record.State.Vote.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(slot[40..], position.SyncedSlots);
        WriteUuid(slot[44..], record.State.ReplicaUuid);
        slot[60] = (byte)record.Kind;
        slot[61] = (byte)record.State.Flags;
        BinaryPrimitives.WriteUInt16LittleEndian(slot[62..], EndMark);
        var crc = Crc32C.Append(headerCrc, slot[4..SlotBytes]);
        BinaryPrimitives.WriteUInt32LittleEndian(slot, crc);
        return crc;
    }

    /// <summary>The number of records that the file was created with (see <see cref="WriteHeader"/>).</summary>
    public static uint RecordsWrittenWith(ReadOnlySpan<byte> header) =>
        BinaryPrimitives.ReadUInt32LittleEndian(header[32..]);

    /// <summary>True when the slot holds a record that was written there, in this generation of the file.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> slot, uint slotNumber, uint headerCrc) =>
        CrcOf(slot) == Crc32C.Append(headerCrc, slot[4..SlotBytes]) && ReadPosition(slot).Slot == slotNumber;

    public static uint CrcOf(ReadOnlySpan<byte> slot) => BinaryPrimitives.ReadUInt32LittleEndian(slot);

    public static JournalPosition ReadPosition(ReadOnlySpan<byte> slot) =>
        new(
            BinaryPrimitives.ReadUInt32LittleEndian(slot[8..]),
            BinaryPrimitives.ReadUInt32LittleEndian(slot[4..]),
            BinaryPrimitives.ReadUInt32LittleEndian(slot[40..])
        );

    /// <summary>Reads an intact slot. Returns false if its kind or flags are unknown to this version.</summary>
    public static bool TryReadRecord(ReadOnlySpan<byte> slot, out JournalRecord record)
    {
        const ReplicaFlags known =
            ReplicaFlags.MemoryDurability | ReplicaFlags.Suspect | ReplicaFlags.HasLog | ReplicaFlags.Refilling;
        var (kind, flags) = ((JournalRecordKind)slot[60], (ReplicaFlags)slot[61]);
        record = new JournalRecord(
            new RaftGroupId(
                new Guid(slot.Slice(12, 16), bigEndian: true),
                BinaryPrimitives.ReadInt32LittleEndian(slot[28..])
            ),
            kind,
            new JournaledReplica(
                new Term(BinaryPrimitives.ReadInt32LittleEndian(slot[32..])),
                new NodeId(BinaryPrimitives.ReadInt32LittleEndian(slot[36..])),
                new Guid(slot.Slice(44, 16), bigEndian: true),
                flags
            )
        );
        return kind is JournalRecordKind.State or JournalRecordKind.Deleted && (flags & ~known) == 0;
    }

    private static void WriteUuid(Span<byte> target, Guid value) => value.TryWriteBytes(target, bigEndian: true, out _);
}
