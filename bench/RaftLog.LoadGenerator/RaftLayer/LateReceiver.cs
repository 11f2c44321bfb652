using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.LoadGenerator.RaftLayer;

/// <summary>
/// Breaks the construction cycle between a transport and its receiver. No message arrives before <see cref="Set"/>,
/// because no peer is connected yet.
/// </summary>
internal sealed class LateReceiver : IPeerReceiver
{
    private IPeerReceiver? _receiver;

    private IPeerReceiver Receiver =>
        _receiver ?? throw new InvalidOperationException("A message arrived before the receiver was set.");

    public bool Deliver(RaftGroupId group, in RaftMessage message, LogEntry[] entries) =>
        Receiver.Deliver(group, message, entries);

    public void HeartbeatReceived(NodeId from, Guid incarnation, NodeHeartbeat heartbeat) =>
        Receiver.HeartbeatReceived(from, incarnation, heartbeat);

    public void QuiesceReceived(NodeId from, Guid incarnation, QuiesceStep step, in QuiescePoint point) =>
        Receiver.QuiesceReceived(from, incarnation, step, point);

    public void PeerUnreachable(NodeId peer, bool isDisconnected) => Receiver.PeerUnreachable(peer, isDisconnected);

    internal void Set(IPeerReceiver receiver) => _receiver = receiver;
}
