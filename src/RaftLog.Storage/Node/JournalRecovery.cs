using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>The recovered content of a journal file.</summary>
internal sealed class JournalContent
{
    public required long Generation { get; init; }

    public required uint HeaderCrc { get; init; }

    public required Dictionary<RaftGroupId, JournaledReplica> States { get; init; }

    /// <summary>The number of valid records. The next record goes into the following slot.</summary>
    public required uint Slots { get; init; }

    public required uint LastCrc { get; init; }

    /// <summary>
    /// True if non-zero bytes follow the last valid record. They must be cleared before the next write.
    /// </summary>
    public required bool HasTornTail { get; init; }
}

/// <summary>
/// Reads a journal, and distinguishes a torn tail, which is truncated, from corruption, which fails the startup.
/// </summary>
/// <remarks>
/// The journal ends at the first slot that breaks the CRC chain. The rest is an unacknowledged torn tail, unless one of
/// these proves corruption:
/// 1. A later intact record shows that the slot had been synced.
/// 2. The slot differs by one bit from an intact record that continues the chain. That indicates bit rot, because a
/// torn record lacks
///    several bits of its end mark. This rule protects the last record, which no later record covers.
/// Intact records after a hole prove nothing by themselves: the sectors of an unsynced batch reach the disk in any
/// order.
/// </remarks>
internal sealed class JournalRecovery
{
    private readonly string _path;
    private readonly byte[] _content;
    private readonly uint _headerCrc;
    private readonly Dictionary<RaftGroupId, JournaledReplica> _states = [];

    private JournalRecovery(string path, byte[] content, uint headerCrc) =>
        (_path, _content, _headerCrc) = (path, content, headerCrc);

    public static JournalContent Run(IDisk disk, string path, Guid nodeUuid)
    {
        var content = Read(disk, path);
        if (
            !JournalFormat.TryReadHeader(content, out var owner, out var generation, out var headerCrc, out var problem)
        )
        {
            throw Corrupt(path, problem);
        }

        if (owner != nodeUuid)
            throw Corrupt(
                path,
                $"it belongs to node uuid {owner}, but this node is {nodeUuid}. If {DataDirectory.MetaPath} was overwritten, put the original back"
            );
        return new JournalRecovery(path, content, headerCrc).Scan(generation);
    }

    /// <summary>
    /// True if the journal has all its records and no torn tail, like a rewritten file that was synced before its
    /// rename.
    /// </summary>
    /// <exception cref="StateJournalCorruptException">
    /// The file is corrupt or has another version. It must be kept, because it may hold the only copy of the votes.
    /// </exception>
    public static bool IsComplete(IDisk disk, string path, Guid nodeUuid) => !Run(disk, path, nodeUuid).HasTornTail;

    public static StateJournalCorruptException Corrupt(string path, string problem) =>
        new(
            $"{path} is corrupt: {problem}. It stores this broker's Raft votes, and losing a vote can lose acknowledged records, so the "
                + $"broker does not start. Restoring an older copy of this file is not safe. {DataDirectoryErrors.ReplacementAdvice}"
        );

    private static byte[] Read(IDisk disk, string path) =>
        AtomicFile.TryRead(disk, path, int.MaxValue)
        ?? throw Corrupt(path, "the file is missing, although it is created with the data directory");

    private JournalContent Scan(long generation)
    {
        var slots = (uint)(_content.Length / JournalFormat.SlotBytes);
        var crc = _headerCrc;
        uint next = 1;
        for (; next < slots && Continues(next, crc); next++)
        {
            Apply(next);
            crc = JournalFormat.CrcOf(Slot(next));
        }

        ThrowIfTailWasSynced(next, slots, crc);
        var writtenWith = JournalFormat.RecordsWrittenWith(_content);
        if (next - 1 < writtenWith)
            throw Corrupt(_path, $"it was written with {writtenWith} records, but only {next - 1} remain");
        return new JournalContent
        {
            Generation = generation,
            HeaderCrc = _headerCrc,
            States = _states,
            Slots = next - 1,
            LastCrc = crc,
            HasTornTail = _content.AsSpan((int)(next * JournalFormat.SlotBytes)).ContainsAnyExcept((byte)0),
        };
    }

    private ReadOnlySpan<byte> Slot(uint slot) =>
        _content.AsSpan(checked((int)(slot * JournalFormat.SlotBytes)), JournalFormat.SlotBytes);

    private bool Continues(uint slot, uint previousCrc) =>
        JournalFormat.IsIntact(Slot(slot), slot, _headerCrc)
        && JournalFormat.ReadPosition(Slot(slot)).PreviousCrc == previousCrc;

    private void Apply(uint slot)
    {
        if (!JournalFormat.TryReadRecord(Slot(slot), out var record))
        {
            throw JournalFormat.UnsupportedVersion(
                $"contains a record ({slot}) of a type that this version of RaftLog does not support"
            );
        }

        if (record.Kind == JournalRecordKind.Deleted)
        {
            _states.Remove(record.Group);
            return;
        }

        if (_states.TryGetValue(record.Group, out var earlier) && !record.State.MayFollow(earlier))
        {
            throw Corrupt(_path, $"record {slot} reverts replica {record.Group} from {earlier} to {record.State}");
        }

        _states[record.Group] = record.State;
    }

    private void ThrowIfTailWasSynced(uint end, uint slots, uint previousCrc)
    {
        for (var later = end + 1; later < slots; later++)
        {
            if (
                JournalFormat.IsIntact(Slot(later), later, _headerCrc)
                && JournalFormat.ReadPosition(Slot(later)).SyncedSlots >= end
            )
            {
                throw Corrupt(_path, $"record {end} is unreadable, but record {later} shows that it had been fsynced");
            }
        }

        if (end < slots && HasSingleBitError(end, previousCrc))
            throw Corrupt(_path, $"record {end} has a flipped bit");
    }

    private bool HasSingleBitError(uint slot, uint previousCrc)
    {
        // An all-zero slot is preallocated space. Any intact record has too many set bits to be one bit away from it.
        if (!Slot(slot).ContainsAnyExcept((byte)0))
            return false;
        Span<byte> candidate = stackalloc byte[JournalFormat.SlotBytes];
        Slot(slot).CopyTo(candidate);
        for (var bit = 0; bit < JournalFormat.SlotBytes * 8; bit++)
        {
            candidate[bit / 8] ^= (byte)(1 << (bit % 8));
            if (
                JournalFormat.IsIntact(candidate, slot, _headerCrc)
                && JournalFormat.ReadPosition(candidate).PreviousCrc == previousCrc
            )
            {
                return true;
            }

            candidate[bit / 8] ^= (byte)(1 << (bit % 8));
        }

        return false;
    }
}
