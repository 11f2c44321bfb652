using RaftLog.Coordination;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Handlers.ConsumerGroups;

/// <summary>Describes a request's client for group coordinators.</summary>
internal static class GroupCallers
{
    /// <summary>The client, with its address in Kafka's form.</summary>
    internal static GroupCaller Caller(IRequestHandle handle, RequestContext context) =>
        new(
            handle,
            context.Version,
            context.ClientId,
            "/" + ClientIdentity.NormalizeAddress(context.Client.Address.Address)
        )
        {
            Software = context.Client.Software?.Name,
        };
}
