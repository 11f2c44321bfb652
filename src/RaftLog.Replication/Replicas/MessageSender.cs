using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Passes a replica's messages to the transport, with the source of their entries.</summary>
internal sealed class MessageSender(RaftGroupId id, ReplicatedLog log, LogEntrySource entries, IPeerTransport transport)
{
    private readonly TermSource _terms = new(log.Store, entries);

    /// <summary>An AppendEntries may be sent only on the pump. Other messages may be sent from any thread.</summary>
    internal void Send(in RaftMessage message)
    {
        if (WitnessId.IsWitness(message.ToReplica))
            transport.Send(id, message, _terms);
        else if (message.Kind == RaftMessageKind.AppendEntries && log.CleanedByAll is { Value: > 0 } end)
            transport.Send(id, message with { CleanedEnd = end }, entries);
        else
            transport.Send(id, message, entries);
    }
}
