using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>An atomic change of configs. Configs that are not named keep their values.</summary>
/// <param name="Set">The new values, keyed by their Kafka names.</param>
/// <param name="Delete">The configs to reset to their defaults.</param>
/// <param name="DryRun">True to only validate the request.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ConfigUpdate(
    IReadOnlyDictionary<string, string>? Set = null,
    IReadOnlyList<string>? Delete = null,
    bool DryRun = false
);
