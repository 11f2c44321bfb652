namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>A quota rate and its scope. All clients that match the user and client id share the rate.</summary>
/// <param name="Rate">The rate per second.</param>
/// <param name="User">The user; null when all users share it.</param>
/// <param name="ClientId">The client id; null when all client ids share it.</param>
internal readonly record struct QuotaShare(double Rate, string? User, string? ClientId);
