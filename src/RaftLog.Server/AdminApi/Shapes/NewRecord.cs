using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>A record to produce.</summary>
/// <param name="Partition">Without it the key chooses, as in Kafka's Java client; without a key, chance.</param>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value; null for a tombstone.</param>
/// <param name="Headers">Its headers.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewRecord(int? Partition = null, NewBytes? Key = null, NewBytes? Value = null, IReadOnlyList<NewHeader?>? Headers = null);

/// <summary>A header to produce.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewHeader(string Key, NewBytes? Value = null);

/// <summary>Bytes to produce, given in one of two ways.</summary>
/// <param name="Text">Text, stored as UTF-8.</param>
/// <param name="Base64">Any bytes.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewBytes(string? Text = null, byte[]? Base64 = null);

/// <summary>Where a produced record is committed.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Timestamp">Its timestamp, in milliseconds since 1970.</param>
internal sealed record RecordReceipt(int Partition, Int64Text Offset, Int64Text Timestamp);
