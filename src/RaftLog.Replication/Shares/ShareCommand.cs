using RaftLog.Primitives;

namespace RaftLog.Replication.Shares;

/// <summary>Changes to one share group's delivery state.</summary>
/// <param name="GroupId">The share group.</param>
/// <param name="Epoch">The state epoch. A new epoch replaces the state, and 0 deletes it.</param>
/// <param name="StartOffset">All records below this offset are finished.</param>
/// <param name="Changes">
/// New states of ranges at or above the start offset. A later change overrides an earlier one.
/// </param>
internal sealed record ShareUpdate(string GroupId, long Epoch, Offset StartOffset, IReadOnlyList<ShareRange> Changes);

/// <summary>
/// The partition command that changes delivery state. It states outcomes and not steps, so a command that is lost to
/// corruption causes only a redelivery.
/// <code>
/// command  u8 type=3 | u8 version | u8 is checkpoint | last epoch | count | updates
/// update   length | UTF-8 group id | epoch | start offset | count | changes
/// change   first offset - start offset | offset count | u8 status | delivery count | due time in Unix ms
///          in version 2 also: u8 cause | credits | length | UTF-8 reason
/// </code>
/// Numbers without a type are unsigned LEB128. Version 1 is only read.
/// </summary>
/// <param name="IsCheckpoint">True if the command replaces the state of all groups.</param>
/// <param name="LastEpoch">The highest state epoch that the partition has assigned.</param>
/// <param name="Updates">The updates, in order.</param>
internal sealed record ShareCommand(bool IsCheckpoint, long LastEpoch, IReadOnlyList<ShareUpdate> Updates)
{
    internal const byte Type = 3;
    private const byte Version2 = 2;
    private const byte Version1 = 1;

    /// <exception cref="InvalidDataException">
    /// The command is malformed, or a later version of RaftLog wrote it.
    /// </exception>
    internal static ShareCommand Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [Type, Version1 or Version2, 0 or 1, ..])
            throw new InvalidDataException(
                "Unsupported share command: it was written by an unknown version of RaftLog."
            );

        using var reader = new BinaryReader(new MemoryStream(bytes[2..].ToArray()));
        try
        {
            List<ShareUpdate> updates = [];
            var command = new ShareCommand(reader.ReadBoolean(), ReadNumber(reader), updates);
            for (var left = ReadNumber(reader); left > 0; left--)
                updates.Add(ReadUpdate(reader, isVersion2: bytes[1] == Version2));
            return reader.BaseStream.ReadByte() < 0 ? command : throw new FormatException("It has trailing bytes.");
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            throw new InvalidDataException($"Malformed share command: {e.Message}", e);
        }
    }

    internal byte[] ToBytes()
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Type);
        writer.Write(Version2);
        writer.Write(IsCheckpoint);
        writer.Write7BitEncodedInt64(LastEpoch);
        writer.Write7BitEncodedInt64(Updates.Count);
        foreach (var (groupId, epoch, start, changes) in Updates)
        {
            writer.Write(groupId);
            writer.Write7BitEncodedInt64(epoch);
            writer.Write7BitEncodedInt64(start.Value);
            writer.Write7BitEncodedInt64(changes.Count);
            foreach (var change in changes)
            {
                writer.Write7BitEncodedInt64(change.First - start);
                writer.Write7BitEncodedInt64(change.Count);
                writer.Write((byte)change.Status);
                writer.Write7BitEncodedInt64(change.DeliveryCount);
                writer.Write7BitEncodedInt64(change.DeadlineMs);
                writer.Write((byte)change.Cause);
                writer.Write7BitEncodedInt64(change.Credits);
                writer.Write(change.Reason ?? "");
            }
        }

        return bytes.ToArray();
    }

    private static ShareUpdate ReadUpdate(BinaryReader reader, bool isVersion2)
    {
        List<ShareRange> changes = [];
        var update = new ShareUpdate(reader.ReadString(), ReadNumber(reader), new Offset(ReadNumber(reader)), changes);
        for (var left = ReadNumber(reader); left > 0; left--)
        {
            var first = update.StartOffset + ReadNumber(reader);
            changes.Add(
                new ShareRange(first, first + ReadNumber(reader, min: 1))
                {
                    Status = (DeliveryStatus)ReadNumber(reader, max: (long)DeliveryStatus.Expired),
                    DeliveryCount = (short)ReadNumber(reader, max: short.MaxValue),
                    DeadlineMs = ReadNumber(reader),
                    Cause = isVersion2 ? (FailureCause)ReadNumber(reader, max: (long)FailureCause.RetentionExpired) : 0,
                    Credits = isVersion2 ? (byte)ReadNumber(reader, max: byte.MaxValue) : default,
                    Reason = isVersion2 && reader.ReadString() is { Length: > 0 } reason ? reason : null,
                }
            );
        }

        return update;
    }

    /// <summary>The default maximum keeps the sum of three numbers from overflowing.</summary>
    private static long ReadNumber(BinaryReader reader, long min = 0, long max = long.MaxValue / 4) =>
        reader.Read7BitEncodedInt64() is var number && number >= min && number <= max
            ? number
            : throw new FormatException($"{number} is not between {min} and {max}.");
}
