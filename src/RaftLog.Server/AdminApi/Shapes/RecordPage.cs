using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>Records, and how far the look for them got.</summary>
/// <param name="Items">The records. A page of a search may be empty and still have a next one.</param>
/// <param name="ScannedRecords">How many records were looked at.</param>
/// <param name="ScannedBytes">Their size, decompressed.</param>
/// <param name="StoppedBy">Why the page ends.</param>
/// <param name="NextPageToken">The pageToken that goes on from here; null at the end.</param>
/// <param name="Missing">Partitions that could not be read.</param>
internal sealed record RecordPage(
    IReadOnlyList<StoredRecord> Items, long ScannedRecords, long ScannedBytes, ScanStop StoppedBy, string? NextPageToken, IReadOnlyList<Gap> Missing);

/// <summary>Why a page of records ends.</summary>
[JsonConverter(typeof(InWords<ScanStop>))]
internal enum ScanStop
{
    End,
    Limit,
    ScanBytes,
    Time,
}

/// <summary>A record.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Timestamp">Milliseconds since 1970, as far as its producer kept to that; -1 for none.</param>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Headers">Its first 100 headers.</param>
/// <param name="HeaderCount">How many headers it has.</param>
internal sealed record StoredRecord(
    int Partition, Int64Text Offset, Int64Text Timestamp, StoredBytes? Key, StoredBytes? Value, IReadOnlyList<StoredHeader> Headers, int HeaderCount);

/// <summary>A header of a record.</summary>
/// <param name="Key">Its key, which should be UTF-8.</param>
/// <param name="Value">Its value.</param>
internal sealed record StoredHeader(StoredBytes Key, StoredBytes? Value);

/// <summary>Bytes as they are stored.</summary>
/// <param name="Base64">The bytes, or the first valueBytes of them.</param>
/// <param name="Size">How many there are.</param>
/// <param name="IsTruncated">True when these are not all.</param>
internal sealed record StoredBytes(byte[] Base64, int Size, bool IsTruncated);
