using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A record to produce.</summary>
/// <param name="Partition">
/// The partition. If omitted, the key is hashed as in Kafka's Java client; without a key, the choice is random.
/// </param>
/// <param name="Key">The record key.</param>
/// <param name="Value">The record value; null for a tombstone.</param>
/// <param name="Headers">The record headers.</param>
/// <param name="KeySubject">A subject whose latest schema encodes the key, whose text must be JSON.</param>
/// <param name="ValueSubject">A subject whose latest schema encodes the value, whose text must be JSON.</param>
/// <param name="UseTopicSubjects">
/// True to encode text that names no subject with the subject TOPIC-key or TOPIC-value, if the registry has it.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewRecord(
    int? Partition = null,
    NewBytes? Key = null,
    NewBytes? Value = null,
    IReadOnlyList<NewHeader?>? Headers = null,
    string? KeySubject = null,
    string? ValueSubject = null,
    bool UseTopicSubjects = false
);

/// <summary>A header to produce.</summary>
/// <param name="Key">The header key.</param>
/// <param name="Value">The header value.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewHeader(string Key, NewBytes? Value = null);

/// <summary>Bytes to produce, given as either text or Base64.</summary>
/// <param name="Text">Text, stored as UTF-8.</param>
/// <param name="Base64">Arbitrary bytes, Base64-encoded.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewBytes(string? Text = null, byte[]? Base64 = null);

/// <summary>The location of a produced and committed record.</summary>
/// <param name="Partition">The record's partition.</param>
/// <param name="Offset">The record's offset.</param>
/// <param name="Timestamp">The record's timestamp, in Unix milliseconds.</param>
internal sealed record RecordReceipt(int Partition, Int64Text Offset, Int64Text Timestamp);
