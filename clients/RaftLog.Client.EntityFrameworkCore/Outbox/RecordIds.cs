using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// Creates the ids of one context's records: UUIDs that end with a series and a counter. SQL Server may number the
/// rows of one statement in any order, and the counter restores theirs. Not thread-safe.
/// </summary>
internal sealed class RecordIds
{
    private const int CounterBits = 16;

    private ulong _next = SeriesOf(Guid.NewGuid());
    private Guid? _cause;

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

    /// <summary>
    /// Derives the next ids from an inbox's mark and the records, so that a handler that runs again after a database
    /// failover repeats them. Null returns to random ids.
    /// </summary>
    internal void DeriveFrom(Guid? mark) => (_cause, _next) = (mark, SeriesOf(mark ?? Guid.NewGuid()));

    internal Guid Next(DateTimeOffset now, OutputRecord record)
    {
        Span<byte> bytes = stackalloc byte[16];
        if (_cause is { } cause)
        {
            var head = FormattableString.Invariant($"{cause}\0{record.Topic}\0{record.Key?.Length}\0");
            SHA256
                .HashData([.. Encoding.UTF8.GetBytes(head), .. record.Key ?? [], .. record.Value ?? []])
                .AsSpan(0, 8)
                .CopyTo(bytes);
            bytes[6] = (byte)((bytes[6] & 0x0F) | 0x80); // version 8
        }
        else
        {
            Guid.CreateVersion7(now).TryWriteBytes(bytes, bigEndian: true, out _);
        }

        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], _next++);
        return new(bytes, bigEndian: true);
    }

    /// <summary>The two highest bits are a UUID's variant.</summary>
    private static ulong SeriesOf(Guid id) => ((TailOf(id) >> 2) | (1UL << 63)) >> CounterBits << CounterBits;

    private static ulong TailOf(Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]);
    }
}
