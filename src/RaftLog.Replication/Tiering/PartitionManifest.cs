using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>The restore point of a partition. A running cluster writes manifests, but never depends on one.</summary>
/// <param name="Term">The writer's term.</param>
/// <param name="Index">The log index of the state.</param>
/// <param name="TimeMs">The writer's wall clock when it captured the state.</param>
/// <param name="LogStart">The log start offset.</param>
/// <param name="HighWatermark">The high watermark when the state was captured.</param>
/// <param name="Sections">The sections of the partition's snapshot that a restore copies without reading them.</param>
internal sealed record PartitionManifest(
    Term Term,
    LogIndex Index,
    long TimeMs,
    Offset LogStart,
    Offset HighWatermark,
    RemoteCatalog Catalog,
    byte[] Sections
)
{
    /// <summary>The exclusive end of the records that a restore gets.</summary>
    internal Offset EndOffset => Offset.Max(Catalog.End.Offset, LogStart);

    /// <summary>
    /// The next offset after a restore. The sections may refer to any offset below the high watermark, such as a
    /// queue's cursor does, so a new record must not get one of those offsets.
    /// </summary>
    internal Offset NextOffset => Sections.Length > 0 ? Offset.Max(EndOffset, HighWatermark) : EndOffset;

    internal static PartitionManifest Read(byte[] bytes) =>
        RemoteFormat.Decode(RemoteKind.Manifest, bytes, static reader => new PartitionManifest(
            new Term(reader.ReadSmallNumber()),
            reader.ReadIndex(),
            reader.ReadNumber(),
            reader.ReadOffset(),
            reader.ReadOffset(),
            RemoteCatalog.Read(reader.ReadBlob()),
            reader.ReadBlob()
        ));

    internal byte[] ToBytes() => RemoteFormat.Encode(RemoteKind.Manifest, writer =>
        {
            writer.WriteNumbers(Term.Value, Index.Value, TimeMs, LogStart.Value, HighWatermark.Value);
            writer.WriteBlob(Catalog.ToBytes());
            writer.WriteBlob(Sections);
        });
}
