namespace RaftLog.Admin.Models;

/// <summary>Describes data missing from a response.</summary>
/// <param name="Broker">The broker whose data is missing, if it is a single broker.</param>
/// <param name="Reason">The reason, as a sentence.</param>
internal sealed record Gap(int? Broker, string Reason);
