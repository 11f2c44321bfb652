using System.Buffers.Binary;
using System.Text;
using RaftLog.Primitives;

namespace RaftLog.Replication.Mirroring;

/// <summary>The partition command that replaces the mirror state (docs/internals/log-format.md).</summary>
internal readonly record struct MirrorCommand(MirrorState State, BatchFingerprint LastBatch)
{
    internal const byte Type = 5;
    internal const int FixedBytes = 52;

    private const byte Version = 1;
    private const byte GapsFlag = 1;
    private const byte CompleteFlag = 2;

    /// <exception cref="InvalidDataException">
    /// A later version of RaftLog wrote the command. The replica stops rather than skip it.
    /// </exception>
    internal static MirrorCommand Read(ReadOnlySpan<byte> bytes)
    {
        if (
            bytes is not [Type, Version, > 0 and <= (byte)MirrorPhase.Promoted, <= (GapsFlag | CompleteFlag), ..]
            || bytes.Length < FixedBytes
        )
            throw new InvalidDataException(
                "Unsupported mirror command: it was written by an unknown version of RaftLog."
            );
        return new(
            new MirrorState
            {
                Phase = (MirrorPhase)bytes[2],
                HasGaps = (bytes[3] & GapsFlag) != 0,
                WasComplete = (bytes[3] & CompleteFlag) != 0,
                DeleteRetentionMs = BinaryPrimitives.ReadInt64LittleEndian(bytes[44..]) is >= 0 and var ms ? ms : null,
                SourceEpoch = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]),
                InSyncAtMs = BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
                CopiedEnd = new(BinaryPrimitives.ReadInt64LittleEndian(bytes[16..])),
                AbortedCount = BinaryPrimitives.ReadInt32LittleEndian(bytes[24..]),
                Failure = Encoding.UTF8.GetString(bytes[FixedBytes..]),
            },
            new BatchFingerprint(
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(bytes[28..])),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[36..]),
                BinaryPrimitives.ReadUInt32LittleEndian(bytes[40..])
            )
        );
    }

    internal byte[] ToBytes()
    {
        Span<byte> bytes = stackalloc byte[FixedBytes];
        (bytes[0], bytes[1], bytes[2], bytes[3]) = (
            Type,
            Version,
            (byte)State.Phase,
            (byte)((State.HasGaps ? GapsFlag : 0) | (State.WasComplete ? CompleteFlag : 0))
        );
        BinaryPrimitives.WriteInt32LittleEndian(bytes[4..], State.SourceEpoch);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], State.InSyncAtMs);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], State.CopiedEnd.Value);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[24..], State.AbortedCount);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[28..], LastBatch.LastOffset.Value);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[36..], LastBatch.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[40..], LastBatch.Crc);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[44..], State.DeleteRetentionMs ?? -1);
        return [.. bytes, .. Encoding.UTF8.GetBytes(State.Failure)];
    }
}
