using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tiering;

/// <summary>
/// The list of a partition's objects. The leader replicates each version whole, as a command that supersedes the
/// earlier ones, and pages keep that command small (ADR 0035). Immutable.
/// </summary>
/// <remarks>The rows cover consecutive offsets. Entries that take no offset may be missing between two rows.</remarks>
internal sealed record RemoteCatalog
{
    internal const byte CommandType = (byte)RemoteKind.Catalog;

    internal static RemoteCatalog Empty { get; } = new();

    internal ImmutableArray<RemoteObject> Rows { get; init; } = [];

    /// <summary>The terms that have offsets in the rows. The local log forgets the terms of evicted segments.</summary>
    internal EpochTable Epochs { get; init; } = EpochTable.Empty;

    /// <summary>Replicas delete their segments below this offset.</summary>
    internal Offset LocalStart { get; init; }

    /// <summary>Every object was copied from a log that was compacted up to this offset.</summary>
    internal Offset CleanedEnd { get; init; }

    /// <summary>The objects have no tombstones below this offset.</summary>
    internal Offset CleanedHorizon { get; init; }

    /// <summary>An object may lack a record that was superseded by a record below this offset.</summary>
    internal Offset RequiredEnd { get; init; }

    /// <summary>An object may lack a tombstone below this offset.</summary>
    internal Offset RequiredCleanedEnd { get; init; }

    /// <summary>The leader's wall clock at the last upload.</summary>
    internal long UploadedAtMs { get; init; }

    /// <summary>The transactions that a restore must end.</summary>
    internal ImmutableArray<CutTransaction> CutTransactions { get; init; } = [];

    /// <summary>The tiered end; zero without rows.</summary>
    internal EntryBoundary End => Rows.IsEmpty ? default : Rows[^1].End;

    internal long Bytes => Rows.Sum(static row => row.Bytes);

    /// <exception cref="InvalidDataException">A later version of RaftLog wrote the catalog.</exception>
    internal static RemoteCatalog Read(ReadOnlySpan<byte> command) =>
        RemoteFormat.Decode(RemoteKind.Catalog, command.ToArray(), static reader => new RemoteCatalog
        {
            Rows = [.. RemoteObject.ReadRows(reader)],
            Epochs = EpochTable.TryCreate(
                reader.ReadList(() =>
                    new EpochStart(new Term(reader.ReadSmallNumber()), reader.ReadIndex(), reader.ReadOffset())
                )
            ) ?? throw new FormatException(),
            LocalStart = reader.ReadOffset(),
            CleanedEnd = reader.ReadOffset(),
            CleanedHorizon = reader.ReadOffset(),
            RequiredEnd = reader.ReadOffset(),
            RequiredCleanedEnd = reader.ReadOffset(),
            UploadedAtMs = reader.ReadNumber(),
            CutTransactions = reader.HasMore() ? [.. reader.ReadList(() => CutTransaction.Read(reader))] : [],
        });

    internal byte[] ToBytes() => RemoteFormat.Encode(RemoteKind.Catalog, writer =>
        {
            RemoteObject.WriteRows(writer, Rows);
            writer.WriteList(Epochs.Rows.ToArray(), row =>
                writer.WriteNumbers(row.Term.Value, row.StartIndex.Value, row.StartOffset.Value)
            );
            writer.WriteNumbers(LocalStart.Value, CleanedEnd.Value, CleanedHorizon.Value);
            writer.WriteNumbers(RequiredEnd.Value, RequiredCleanedEnd.Value, UploadedAtMs);
            if (!CutTransactions.IsEmpty)
                writer.WriteList(CutTransactions, each => each.Write(writer));
        });

    internal bool Covers(Offset offset) => !Rows.IsEmpty && Rows[0].Start.Offset <= offset && offset < End.Offset;

    /// <summary>Returns the first offset of the objects and of a local log together.</summary>
    internal Offset FirstOffset(Offset local) => Rows.IsEmpty ? local : Offset.Min(Rows[0].Start.Offset, local);

    /// <summary>
    /// True if a restore from these objects would neither lose a key nor bring back a deleted key. Compaction can make
    /// this false until the objects have caught up with it.
    /// </summary>
    internal bool IsRestorable(Offset logStart) =>
        Offset.Max(End.Offset, logStart) >= RequiredEnd && Offset.Max(CleanedEnd, logStart) >= RequiredCleanedEnd;

    /// <summary>Replaces <paramref name="count"/> rows, starting at <paramref name="position"/>.</summary>
    internal RemoteCatalog Replace(int position, int count, params IEnumerable<RemoteObject> rows) =>
        this with
        {
            Rows = [.. Rows[..position], .. rows, .. Rows[(position + count)..]],
        };

    /// <summary>Drops the rows that end at or before the log start offset.</summary>
    internal RemoteCatalog TrimmedTo(Offset logStart)
    {
        var count = Rows.Count(row => row.End.Offset <= logStart);
        if (count == 0)
            return this;
        return Replace(0, count) with
        {
            Epochs = count < Rows.Length ? Epochs.TrimmedTo(Rows[count].Start.Index) : EpochTable.Empty,
            CutTransactions = CutTransactions.RemoveAll(each => each.LastBatch < logStart),
        };
    }

    /// <summary>Returns the catalog's terms, followed by the higher terms of <paramref name="later"/>.</summary>
    internal EpochTable EpochsWith(EpochTable later)
    {
        var joined = Epochs;
        foreach (var row in later.Rows)
        {
            if (row.Term > joined.LastTerm)
                joined = joined.With(row.Term, row.StartIndex, row.StartOffset);
        }

        return joined;
    }
}
