using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>Selects the brokers and the controller to advertise on a listener.</summary>
internal static class ReachableBrokers
{
    /// <summary>
    /// Returns the brokers with an endpoint on the listener, in id order. Fenced brokers are omitted by default.
    /// </summary>
    internal static IEnumerable<(BrokerImage Broker, BrokerEndpoint Endpoint)> On(
        MetadataImage image,
        string listener,
        bool withFenced = false
    ) => Among(image.Brokers.Values.Where(broker => withFenced || !broker.IsFenced), listener);

    internal static IEnumerable<(BrokerImage Broker, BrokerEndpoint Endpoint)> Among(
        IEnumerable<BrokerImage> brokers,
        string listener
    )
    {
        foreach (var broker in brokers)
        {
            if (broker.FindEndpoint(listener) is { } endpoint)
                yield return (broker, endpoint);
        }
    }

    /// <summary>
    /// Returns the controller's id if clients can reach it, otherwise the id of this broker, which forwards requests to
    /// the controller. Clients fail if the controller is not in the broker list (KP-14, KP-75). Returns -1 if this
    /// broker is not listed either.
    /// </summary>
    internal static int ControllerOn(IClusterMetadata cluster, MetadataImage image, string listener)
    {
        var controller = cluster.Controller;
        if (IsReachable(controller))
            return controller.Value;
        var self = cluster.SelfId;
        return IsReachable(self) ? self.Value : -1;

        bool IsReachable(NodeId node) =>
            image.TryGetBroker(node, out var broker) && !broker.IsFenced && broker.FindEndpoint(listener) is not null;
    }
}
