namespace RaftLog.Server.CoordinatorRuntime.Groups;

/// <summary>The client host of a group member.</summary>
internal static class MemberHost
{
    /// <summary>Strips the leading slash that Kafka puts on member addresses.</summary>
    internal static string AddressOf(string clientHost) => clientHost.TrimStart('/');
}
