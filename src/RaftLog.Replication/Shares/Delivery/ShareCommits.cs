using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Shares.Delivery;

/// <summary>
/// Replicates one leader term's delivery outcomes, and holds replies until the outcomes are committed. Pump only.
/// </summary>
/// <remarks>
/// Updates that Raft rejects are proposed again, because discarding them would require discarding the locks too. No
/// records are acquired meanwhile, which bounds the updates.
/// </remarks>
internal sealed class ShareCommits(ReplicatedLog log, ReplicatedCommands commands)
{
    private readonly List<ShareUpdate> _updates = [];
    private readonly List<ShareReply> _unproposed = [];
    private readonly Queue<(LogIndex Index, ShareReply Reply)> _uncommitted = new();

    /// <summary>The index of the last proposed command.</summary>
    internal LogIndex LastIndex { get; private set; }

    /// <summary>True if the last proposal was rejected.</summary>
    internal bool IsStalled { get; private set; }

    internal bool HasUnproposed => _updates.Count > 0 || _unproposed.Count > 0;

    internal void Add(ShareUpdate update) => _updates.Add(update);

    /// <summary>Sends the reply once all outcomes decided so far are committed.</summary>
    internal void Await(ShareReply reply) => _unproposed.Add(reply);

    /// <summary>Proposes all updates as one command.</summary>
    internal void Propose(long lastEpoch)
    {
        var command = new ShareCommand(IsCheckpoint: false, lastEpoch, _updates);
        var index = _updates.Count == 0 ? LastIndex : commands.TryPropose(command.ToBytes());
        IsStalled = index is null;
        if (index is null)
            return;
        LastIndex = index.Value;
        _unproposed.ForEach(reply => _uncommitted.Enqueue((LastIndex, reply)));
        _unproposed.Clear();
        _updates.Clear();
    }

    internal void RoundEnded()
    {
        while (_uncommitted.TryPeek(out var next) && next.Index <= log.CommitIndex)
            _uncommitted.Dequeue().Reply.Send();
        if (!commands.AcceptsCommands)
            Fail(new ShareResult(ErrorCode.KafkaStorageError, "The leader's disk is full."));
    }

    /// <summary>Fails all replies. Their outcomes may still be committed.</summary>
    internal void Fail(ShareResult result)
    {
        while (_uncommitted.TryDequeue(out var next))
            next.Reply.Send(result);
        _unproposed.ForEach(reply => reply.Send(result));
        _unproposed.Clear();
    }
}
