namespace RaftLog.Admin.Registries;

/// <summary>A registry's report on itself.</summary>
/// <param name="ClusterId">The id of its Kafka cluster; null if it reports none.</param>
/// <param name="History">Changes whenever it may have lost schemas; null if it reports none.</param>
/// <param name="VersionCount">The number of versions, including soft-deleted ones; null if it reports none.</param>
/// <param name="SourceClusterId">The cluster whose registry it follows; null if it reports none.</param>
internal sealed record RegistryIdentity(string? ClusterId, string? History, int? VersionCount, string? SourceClusterId);
