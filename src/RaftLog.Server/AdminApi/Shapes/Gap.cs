namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>Something that an answer lacks.</summary>
/// <param name="Broker">The broker that did not contribute, if it is one broker.</param>
/// <param name="Reason">Why, in a sentence.</param>
internal sealed record Gap(int? Broker, string Reason);
