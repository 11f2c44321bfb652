using System.Buffers.Binary;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// The file <c>metadata.recovery</c>: the latest metadata recovery that this data directory knows of (ADR 0030).
/// </summary>
/// <remarks>
/// Little-endian: <c>u32 CRC-32C of the rest, i32 term, u8 flags (1: survivor)</c>. Further bytes are ignored.
/// </remarks>
/// <param name="Term">A term of the recovered metadata group.</param>
/// <param name="IsSurvivor">
/// True when the recovery command ran on this directory; false when another broker reported the recovery.
/// </param>
public readonly record struct RecoveryMarker(Term Term, bool IsSurvivor)
{
    /// <summary>The file's name in the data directory.</summary>
    public const string Path = "metadata.recovery";

    private const int Length = 9;
    private const int BytesMax = 4096;

    /// <summary>
    /// Reads the file. A missing or corrupt file gives term 0: the other brokers report the recovery again.
    /// </summary>
    /// <exception cref="DiskException">The file cannot be read.</exception>
    public static RecoveryMarker Read(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        AtomicFile.FinishReplacing(disk, Path, temporary =>
            Decode(AtomicFile.TryRead(disk, temporary, BytesMax)) != default
        );
        return Decode(AtomicFile.TryRead(disk, Path, BytesMax));
    }

    /// <summary>Replaces the file; durable on return.</summary>
    /// <exception cref="DiskException">The file cannot be written.</exception>
    public void Write(IDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var bytes = new byte[Length];
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), Term.Value);
        bytes[8] = IsSurvivor ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes.AsSpan(4)));
        AtomicFile.Write(disk, Path, bytes);
    }

    /// <summary>True when the recovery command began on this directory and did not finish.</summary>
    /// <param name="journaled">The metadata replica's term in the state journal, which the command writes last.</param>
    public bool IsInterrupted(Term journaled) => IsSurvivor && journaled < Term;

    private static RecoveryMarker Decode(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= Length && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes[4..])
            ? new RecoveryMarker(new Term(BinaryPrimitives.ReadInt32LittleEndian(bytes[4..])), (bytes[8] & 1) != 0)
            : default;
}
