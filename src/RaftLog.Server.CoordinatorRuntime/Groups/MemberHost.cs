namespace RaftLog.Server.CoordinatorRuntime.Groups;

internal static class MemberHost
{
    /// <summary>Strips the leading slash that Kafka puts on member addresses.</summary>
    internal static string AddressOf(string clientHost) => clientHost.TrimStart('/');
}
