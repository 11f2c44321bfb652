using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// One Raft message of any kind:
/// <code>
///  0      1        5            21          25             41     45
///  +------+--------+------------+-----------+--------------+------+------------------------------
///  | kind | fields | topic id   | partition | from replica | term | the fields whose bits are set
///  | u8   | u32    | 16 B       | i32       | 16 B         | i32  | in the order of the bits
///  +------+--------+------------+-----------+--------------+------+------------------------------
/// </code>
/// Numbers after the fixed part are zig-zag varints. The four boolean fields use only their bit. The connection implies
/// sender and receiver.
/// </summary>
internal static class RaftMessageCodec
{
    private const int ConfigurationBytesMax = 7 + (20 * 3 * ushort.MaxValue);

    /// <summary>
    /// Writes a message. The caller keeps its reference to the chunk; the buffer adds another if needed.
    /// </summary>
    internal static void Write(FrameBuffer buffer, RaftGroupId group, in RaftMessage message)
    {
        var fields = FieldsOf(message);
        buffer.WriteByte((byte)message.Kind);
        buffer.WriteInt32((int)fields);
        buffer.WriteGuid(group.TopicId);
        buffer.WriteInt32(group.Partition);
        buffer.WriteGuid(message.FromReplica);
        buffer.WriteInt32(message.Term.Value);
        if ((fields & MessageFields.ToReplica) != 0)
            buffer.WriteGuid(message.ToReplica);
        WriteNumbers(buffer, fields, message);
        if ((fields & MessageFields.Snapshot) != 0)
            WriteSnapshot(buffer, message.Snapshot!);
        if ((fields & MessageFields.SnapshotOffset) != 0)
            buffer.WriteSigned(message.SnapshotOffset);
        if ((fields & MessageFields.SnapshotLength) != 0)
            buffer.WriteSigned(message.SnapshotLength);
        if ((fields & MessageFields.Chunk) == 0)
            return;
        var chunk = message.Chunk!;
        buffer.WriteUnsigned((ulong)chunk.Length);
        chunk.AddReference();
        buffer.WritePayload(chunk);
    }

    /// <summary>Reads a message. The caller owns one reference to its chunk.</summary>
    /// <param name="reader">Positioned at the message; advanced past it on return.</param>
    /// <param name="from">The connection's sender.</param>
    /// <param name="to">This node.</param>
    /// <param name="pool">The buffer pool for chunks.</param>
    internal static bool TryRead(
        ref BodyReader reader,
        NodeId from,
        NodeId to,
        PayloadPool pool,
        out RaftGroupId group,
        out RaftMessage message
    )
    {
        group = default;
        message = default;
        if (
            !reader.TryByte(out var kind)
            || kind == 0
            || !reader.TryInt32(out var bits)
            || !reader.TryGuid(out var topic)
        )
            return false;
        var fields = (MessageFields)bits;
        if ((fields & ~MessageFields.All) != 0)
            return false;
        if (
            !reader.TryInt32(out var partition)
            || !reader.TryGuid(out var fromReplica)
            || !reader.TryInt32(out var term)
        )
            return false;
        var toReplica = Guid.Empty;
        if ((fields & MessageFields.ToReplica) != 0 && !reader.TryGuid(out toReplica))
            return false;
        group = new RaftGroupId(topic, partition);
        message = new RaftMessage
        {
            Kind = (RaftMessageKind)kind,
            From = from,
            To = to,
            FromReplica = fromReplica,
            ToReplica = toReplica,
            Term = new Term(term),
            Rejected = (fields & MessageFields.Rejected) != 0,
            Urgent = (fields & MessageFields.Urgent) != 0,
            Suspect = (fields & MessageFields.Suspect) != 0,
            SnapshotDone = (fields & MessageFields.SnapshotDone) != 0,
        };
        if (!TryReadNumbers(ref reader, fields, ref message))
            return false;
        return (
                fields
                & (
                    MessageFields.Snapshot
                    | MessageFields.SnapshotOffset
                    | MessageFields.SnapshotLength
                    | MessageFields.Chunk
                )
            ) == 0
            || TryReadSnapshotFields(ref reader, fields, pool, ref message);
    }

    private static MessageFields FieldsOf(in RaftMessage message)
    {
        var fields = MessageFields.None;
        if (message.ToReplica != Guid.Empty)
            fields |= MessageFields.ToReplica;
        if (message.CampaignTerm.Value != 0)
            fields |= MessageFields.CampaignTerm;
        if (message.PrevIndex.Value != 0)
            fields |= MessageFields.PrevIndex;
        if (message.PrevTerm.Value != 0)
            fields |= MessageFields.PrevTerm;
        if (message.LastIndex.Value != 0)
            fields |= MessageFields.LastIndex;
        if (message.LastTerm.Value != 0)
            fields |= MessageFields.LastTerm;
        if (message.CommitIndex.Value != 0)
            fields |= MessageFields.CommitIndex;
        if (message.MatchIndex.Value != 0)
            fields |= MessageFields.MatchIndex;
        if (message.AckableIndex.Value != 0)
            fields |= MessageFields.AckableIndex;
        if (message.HintIndex.Value != 0)
            fields |= MessageFields.HintIndex;
        if (message.HintTerm.Value != 0)
            fields |= MessageFields.HintTerm;
        if (message.Sequence != 0)
            fields |= MessageFields.Sequence;
        if (message.ReadId != 0)
            fields |= MessageFields.ReadId;
        if (message.Rejected)
            fields |= MessageFields.Rejected;
        if (message.Urgent)
            fields |= MessageFields.Urgent;
        if (message.Suspect)
            fields |= MessageFields.Suspect;
        if (message.SuspectNonce != 0)
            fields |= MessageFields.SuspectNonce;
        if (message.Snapshot is not null)
            fields |= MessageFields.Snapshot;
        if (message.SnapshotOffset != 0)
            fields |= MessageFields.SnapshotOffset;
        if (message.SnapshotLength != 0)
            fields |= MessageFields.SnapshotLength;
        if (message.SnapshotDone)
            fields |= MessageFields.SnapshotDone;
        if (message.Chunk is { Length: > 0 })
            fields |= MessageFields.Chunk;
        return fields;
    }

    private static void WriteNumbers(FrameBuffer buffer, MessageFields fields, in RaftMessage message)
    {
        if ((fields & MessageFields.CampaignTerm) != 0)
            buffer.WriteSigned(message.CampaignTerm.Value);
        if ((fields & MessageFields.PrevIndex) != 0)
            buffer.WriteSigned(message.PrevIndex.Value);
        if ((fields & MessageFields.PrevTerm) != 0)
            buffer.WriteSigned(message.PrevTerm.Value);
        if ((fields & MessageFields.LastIndex) != 0)
            buffer.WriteSigned(message.LastIndex.Value);
        if ((fields & MessageFields.LastTerm) != 0)
            buffer.WriteSigned(message.LastTerm.Value);
        if ((fields & MessageFields.CommitIndex) != 0)
            buffer.WriteSigned(message.CommitIndex.Value);
        if ((fields & MessageFields.MatchIndex) != 0)
            buffer.WriteSigned(message.MatchIndex.Value);
        if ((fields & MessageFields.AckableIndex) != 0)
            buffer.WriteSigned(message.AckableIndex.Value);
        if ((fields & MessageFields.HintIndex) != 0)
            buffer.WriteSigned(message.HintIndex.Value);
        if ((fields & MessageFields.HintTerm) != 0)
            buffer.WriteSigned(message.HintTerm.Value);
        if ((fields & MessageFields.Sequence) != 0)
            buffer.WriteSigned(message.Sequence);
        if ((fields & MessageFields.ReadId) != 0)
            buffer.WriteSigned(message.ReadId);
        if ((fields & MessageFields.SuspectNonce) != 0)
            buffer.WriteSigned(message.SuspectNonce);
    }

    private static bool TryReadNumbers(ref BodyReader reader, MessageFields fields, ref RaftMessage message)
    {
        int campaignTerm = 0,
            prevTerm = 0,
            lastTerm = 0,
            hintTerm = 0;
        long prevIndex = 0,
            lastIndex = 0,
            commit = 0,
            match = 0,
            ackable = 0,
            hint = 0,
            sequence = 0,
            readId = 0,
            nonce = 0;
        if ((fields & MessageFields.CampaignTerm) != 0 && !reader.TrySigned32(out campaignTerm))
            return false;
        if ((fields & MessageFields.PrevIndex) != 0 && !reader.TrySigned(out prevIndex))
            return false;
        if ((fields & MessageFields.PrevTerm) != 0 && !reader.TrySigned32(out prevTerm))
            return false;
        if ((fields & MessageFields.LastIndex) != 0 && !reader.TrySigned(out lastIndex))
            return false;
        if ((fields & MessageFields.LastTerm) != 0 && !reader.TrySigned32(out lastTerm))
            return false;
        if ((fields & MessageFields.CommitIndex) != 0 && !reader.TrySigned(out commit))
            return false;
        if ((fields & MessageFields.MatchIndex) != 0 && !reader.TrySigned(out match))
            return false;
        if ((fields & MessageFields.AckableIndex) != 0 && !reader.TrySigned(out ackable))
            return false;
        if ((fields & MessageFields.HintIndex) != 0 && !reader.TrySigned(out hint))
            return false;
        if ((fields & MessageFields.HintTerm) != 0 && !reader.TrySigned32(out hintTerm))
            return false;
        if ((fields & MessageFields.Sequence) != 0 && !reader.TrySigned(out sequence))
            return false;
        if ((fields & MessageFields.ReadId) != 0 && !reader.TrySigned(out readId))
            return false;
        if ((fields & MessageFields.SuspectNonce) != 0 && !reader.TrySigned(out nonce))
            return false;
        message = message with
        {
            CampaignTerm = new Term(campaignTerm),
            PrevIndex = new LogIndex(prevIndex),
            PrevTerm = new Term(prevTerm),
            LastIndex = new LogIndex(lastIndex),
            LastTerm = new Term(lastTerm),
            CommitIndex = new LogIndex(commit),
            MatchIndex = new LogIndex(match),
            AckableIndex = new LogIndex(ackable),
            HintIndex = new LogIndex(hint),
            HintTerm = new Term(hintTerm),
            Sequence = sequence,
            ReadId = readId,
            SuspectNonce = nonce,
        };
        return true;
    }

    private static bool TryReadSnapshotFields(
        ref BodyReader reader,
        MessageFields fields,
        PayloadPool pool,
        ref RaftMessage message
    )
    {
        SnapshotDescriptor? snapshot = null;
        var offset = 0L;
        int length = 0,
            chunkBytes = 0;
        Payload? chunk = null;
        if ((fields & MessageFields.Snapshot) != 0 && !TryReadSnapshot(ref reader, out snapshot))
            return false;
        if ((fields & MessageFields.SnapshotOffset) != 0 && !reader.TrySigned(out offset))
            return false;
        if ((fields & MessageFields.SnapshotLength) != 0 && !reader.TrySigned32(out length))
            return false;
        if (
            (fields & MessageFields.Chunk) != 0
            && (!reader.TryLength(out chunkBytes) || !reader.TryPayload(pool, chunkBytes, out chunk))
        )
            return false;
        message = message with { Snapshot = snapshot, SnapshotOffset = offset, SnapshotLength = length, Chunk = chunk };
        return true;
    }

    private static void WriteSnapshot(FrameBuffer buffer, SnapshotDescriptor snapshot)
    {
        buffer.WriteSigned(snapshot.LastIndex.Value);
        buffer.WriteSigned(snapshot.LastTerm.Value);
        buffer.WriteSigned(snapshot.EndOffset.Value);
        buffer.WriteSigned(snapshot.Length);
        var configuration = snapshot.Configuration.ToBytes();
        buffer.WriteUnsigned((ulong)configuration.Length);
        buffer.WriteBytes(configuration);
    }

    private static bool TryReadSnapshot(ref BodyReader reader, out SnapshotDescriptor? snapshot)
    {
        snapshot = null;
        if (
            !reader.TrySigned(out var lastIndex)
            || !reader.TrySigned32(out var lastTerm)
            || !reader.TrySigned(out var endOffset)
        )
            return false;
        if (!reader.TrySigned(out var length) || !reader.TryLength(out var bytes))
            return false;
        if (bytes > ConfigurationBytesMax || bytes > reader.Remaining)
            return false;
        var encoded = new byte[bytes];
        if (!reader.TryBytes(encoded) || !RaftConfiguration.TryRead(encoded, out var configuration))
            return false;
        snapshot = new SnapshotDescriptor(
            new LogIndex(lastIndex),
            new Term(lastTerm),
            new Offset(endOffset),
            configuration!,
            length
        );
        return true;
    }
}
