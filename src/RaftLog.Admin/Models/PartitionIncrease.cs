using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>An increase of a topic's partition count.</summary>
/// <param name="Count">The new total number of partitions.</param>
/// <param name="DryRun">True to only validate the request.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PartitionIncrease(int Count, bool DryRun = false);
