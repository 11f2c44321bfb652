using System.Net;
using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.Requests;

namespace RaftLog.Server.Handlers.ConsumerGroups;

/// <summary>What group coordinators are told of a request's client.</summary>
internal static class ClientsOf
{
    /// <summary>The client, with its address in Kafka's form.</summary>
    internal static GroupCaller Caller(ITicket ticket, RequestContext context) =>
        new(ticket, context.Version, context.ClientId, "/" + Plain(context.Client.Address.Address));

    private static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
