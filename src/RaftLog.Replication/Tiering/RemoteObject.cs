using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>A catalog row: a data object with consecutive entries, or a page that lists consecutive rows.</summary>
internal sealed record RemoteObject
{
    /// <summary>
    /// The backup id of the cluster that wrote the object. After a restore, that may be another cluster.
    /// </summary>
    internal string Owner { get; init; } = "";

    /// <summary>The topic id in the object's key; empty for that of the partition, or of the row's page.</summary>
    internal Guid Topic { get; init; }

    /// <summary>The term of the leader that wrote the object.</summary>
    internal Term Term { get; init; }

    /// <summary>The random part of the name.</summary>
    internal long Nonce { get; init; }

    /// <summary>0 for a data object. A page lists rows of the next lower level.</summary>
    internal int Level { get; init; }

    internal required EntryBoundary Start { get; init; }

    internal required EntryBoundary End { get; init; }

    /// <summary>The size of the entries, including their headers.</summary>
    internal required long Bytes { get; init; }

    /// <summary>The size of the footer. A page consists of a footer only.</summary>
    internal required int FooterBytes { get; init; }

    /// <summary>
    /// The footer's CRC. The footer has the CRCs of the blocks, so this value covers the whole object.
    /// </summary>
    internal required uint FooterCrc { get; init; }

    /// <summary>The largest record timestamp; -1 if there is none.</summary>
    internal required long MaxTimestampMs { get; init; }

    /// <summary>
    /// The time for retention: like the largest timestamp, but a batch without one counts its append time.
    /// </summary>
    internal required long NewestTimeMs { get; init; }

    /// <summary>The append time of the first entry that takes offsets.</summary>
    internal required long FirstAppendTimeMs { get; init; }

    internal bool IsPage => Level > 0;

    internal long FooterPosition => IsPage ? 0 : Bytes;

    internal long StoredBytes => FooterPosition + FooterBytes;

    internal bool Overlaps(Offset start, Offset end) => End.Offset > start && Start.Offset < end;

    internal RaftGroupId GroupIn(RaftGroupId group) => Topic == Guid.Empty ? group : new(Topic, group.Partition);

    internal string FolderIn(RaftGroupId group) => RemoteKeys.Folder(Owner, GroupIn(group));

    /// <summary>Returns the row as another topic lists it, given the topic that lists it now.</summary>
    internal RemoteObject InheritedFrom(Guid topic) => Topic == Guid.Empty ? this with { Topic = topic } : this;

    internal string KeyIn(RaftGroupId group) =>
        FolderIn(group)
        + RemoteKeys.Name(Term, Start.Offset.Value, Nonce, IsPage ? RemoteKeys.PageSuffix : RemoteKeys.DataSuffix);

    /// <summary>Returns an unnamed page for rows of one level, and the page's content.</summary>
    internal static (RemoteObject Page, byte[] Content) PageOf(ImmutableArray<RemoteObject> rows)
    {
        var content = RemoteFormat.Encode(RemoteKind.Page, writer => WriteRows(writer, rows));
        var page = new RemoteObject
        {
            Level = rows[0].Level + 1,
            Start = rows[0].Start,
            End = rows[^1].End,
            Bytes = rows.Sum(static row => row.Bytes),
            FooterBytes = content.Length,
            FooterCrc = RemoteFormat.CrcOf(content),
            MaxTimestampMs = rows.Max(static row => row.MaxTimestampMs),
            NewestTimeMs = rows.Max(static row => row.NewestTimeMs),
            FirstAppendTimeMs = rows[0].FirstAppendTimeMs,
        };
        return (page, content);
    }

    internal static RemoteObject[] RowsOf(byte[] page) => RemoteFormat.Decode(RemoteKind.Page, page, ReadRows);

    /// <summary>Writes rows. An empty owner stands for the owner of the previous row.</summary>
    internal static void WriteRows(BinaryWriter writer, ImmutableArray<RemoteObject> rows)
    {
        var owner = "";
        writer.WriteList(rows, row =>
        {
            var next = row.Topic == Guid.Empty ? row.Owner : $"{row.Owner}/{row.Topic:N}";
            writer.Write(next == owner ? "" : next);
            owner = next;
            writer.WriteNumbers(row.Term.Value, row.Nonce, row.Level);
            row.Start.Write(writer);
            row.End.Write(writer);
            writer.WriteNumbers(row.Bytes, row.FooterBytes, row.FooterCrc);
            writer.WriteNumbers(row.MaxTimestampMs, row.NewestTimeMs, row.FirstAppendTimeMs);
        });
    }

    internal static RemoteObject[] ReadRows(BinaryReader reader)
    {
        string[] owner = [""];
        return reader.ReadList(() =>
            new RemoteObject
            {
                Owner = (owner = reader.ReadString() is { Length: > 0 } other ? other.Split('/') : owner)[0],
                Topic = owner is [_, var topic] ? Guid.ParseExact(topic, "N") : Guid.Empty,
                Term = new Term(reader.ReadSmallNumber()),
                Nonce = reader.ReadNumber(),
                Level = reader.ReadSmallNumber(),
                Start = EntryBoundary.Read(reader),
                End = EntryBoundary.Read(reader),
                Bytes = reader.ReadNumber(),
                FooterBytes = reader.ReadSmallNumber(),
                FooterCrc = (uint)reader.ReadNumber(),
                MaxTimestampMs = reader.ReadNumber(),
                NewestTimeMs = reader.ReadNumber(),
                FirstAppendTimeMs = reader.ReadNumber(),
            }
        );
    }
}
