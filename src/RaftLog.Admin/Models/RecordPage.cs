using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A page of records, with scan progress.</summary>
/// <param name="Items">The records. A search may return an empty page that still has a next page.</param>
/// <param name="ScannedRecords">The number of records scanned.</param>
/// <param name="ScannedBytes">The decompressed size of the scanned records.</param>
/// <param name="StoppedBy">The reason that the scan stopped.</param>
/// <param name="NextPageToken">The pageToken of the next page; null at the end.</param>
/// <param name="Missing">Partitions that could not be read.</param>
/// <param name="IsMerged">
/// False if some partitions were deferred to later pages, whose records can then sort before those of this page.
/// </param>
internal sealed record RecordPage(
    IReadOnlyList<StoredRecord> Items,
    long ScannedRecords,
    long ScannedBytes,
    ScanStop StoppedBy,
    string? NextPageToken,
    IReadOnlyList<Gap> Missing,
    bool IsMerged = true
);

/// <summary>The reason that a record scan stopped.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<ScanStop>))]
internal enum ScanStop
{
    End,
    Limit,
    ScanBytes,
    Time,
}

/// <summary>A record.</summary>
/// <param name="Partition">The record's partition.</param>
/// <param name="Offset">The record's offset.</param>
/// <param name="Timestamp">
/// The timestamp, normally in Unix milliseconds, though a producer can set any value; -1 for none.
/// </param>
/// <param name="Key">The record key.</param>
/// <param name="Value">The record value.</param>
/// <param name="Headers">The first 100 headers.</param>
/// <param name="HeaderCount">The total number of headers.</param>
internal sealed record StoredRecord(
    int Partition,
    Int64Text Offset,
    Int64Text Timestamp,
    StoredBytes? Key,
    StoredBytes? Value,
    IReadOnlyList<StoredHeader> Headers,
    int HeaderCount
);

/// <summary>A header of a record.</summary>
/// <param name="Key">The header key, which should be UTF-8.</param>
/// <param name="Value">The header value.</param>
internal sealed record StoredHeader(StoredBytes Key, StoredBytes? Value);

/// <summary>Bytes as they are stored.</summary>
/// <param name="Base64">The bytes, truncated to valueBytes.</param>
/// <param name="Size">The size before truncation.</param>
/// <param name="IsTruncated">True if the bytes were truncated.</param>
/// <param name="Decoded">Present for a key or value that has a registered schema.</param>
/// <param name="Text">Present for JSON that has optional escapes: the same JSON with readable strings.</param>
internal sealed record StoredBytes(
    byte[] Base64,
    int Size,
    bool IsTruncated,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DecodedBytes? Decoded = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text = null
);
