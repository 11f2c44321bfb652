using System.Buffers.Binary;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Creates the ids of one context's records: version 7 UUIDs that end with a random series and a counter. SQL Server
/// may number the rows of one statement in any order, and the counter restores theirs. Not thread-safe.
/// </summary>
internal sealed class RecordIds
{
    private const int CounterBits = 16;

    private ulong _next = TailOf(Guid.NewGuid()) >> CounterBits << CounterBits;

    /// <summary>Sorts the records of each series among the places that they have.</summary>
    internal static void RestoreOrder(List<OutboxRecord> records)
    {
        foreach (
            var series in records
                .Index()
                .GroupBy(static each => (TailOf(each.Item.Id) >> CounterBits, each.Item.KeyHash))
        )
        {
            foreach (var (place, sorted) in series.Zip(series.OrderBy(static each => TailOf(each.Item.Id))))
                records[place.Index] = sorted.Item;
        }
    }

    internal Guid Next(DateTimeOffset now)
    {
        Span<byte> bytes = stackalloc byte[16];
        Guid.CreateVersion7(now).TryWriteBytes(bytes, bigEndian: true, out _);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], _next++);
        return new(bytes, bigEndian: true);
    }

    private static ulong TailOf(Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]);
    }
}
