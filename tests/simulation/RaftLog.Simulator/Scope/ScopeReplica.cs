using RaftLog.Raft;

namespace RaftLog.Simulator.Scope;

/// <summary>The actions that the exhaustive search can apply to a replica.</summary>
internal enum ScopeAction
{
    Campaign,
    Propose,
    Flush,
    Crash,
    Deliver,
}

/// <summary>An in-flight message and its entries, compared by value.</summary>
internal sealed record ScopeMessage(RaftMessage Message, string Log, LogEntry[] Entries)
{
    public bool Equals(ScopeMessage? other) => other is not null && Message == other.Message && Log == other.Log;

    public override int GetHashCode() => HashCode.Combine(Message, Log);
}

/// <summary>
/// A Raft core with the simplest correct driver: hard state is durable immediately, and entries after an explicit
/// flush.
/// </summary>
internal sealed class ScopeReplica
{
    private static readonly PayloadPool Pool = new(retainedBytesMax: 0);
    private readonly RaftOptions _options;
    private readonly RaftConfiguration _members;
    private HardState _durable;
    private long _generation;

    internal ScopeReplica(int id, RaftConfiguration members)
    {
        _members = members;
        _options = new RaftOptions
        {
            SelfId = new NodeId(id),
            PreVote = false,
            CheckQuorum = false,
            LeaseReads = false,
            MaxInflightMessages = 4,
        };
        _durable = new HardState(Term.Zero, NodeId.None, members.Find(new NodeId(id))!.Value.ReplicaUuid);
        Node = Boot();
    }

    internal RaftNode Node { get; private set; }

    internal ScopeLog Log { get; } = new();

    internal HardState Durable => _durable;

    internal List<ScopeMessage> Outbox { get; } = [];

    internal void Take(ScopeAction action, ScopeMessage? message)
    {
        switch (action)
        {
            case ScopeAction.Campaign:
                Node.Campaign();
                break;
            case ScopeAction.Propose:
                Node.Propose(EntryKind.Data, 1, 0, Pool.Copy([1]), out _);
                break;
            case ScopeAction.Flush:
                Log.Flush();
                Node.EntriesAckable(Log.LastIndex, Log.TermAt(Log.LastIndex), _generation);
                break;
            case ScopeAction.Crash:
                Log.LoseUnflushed();
                Node = Boot();
                break;
            default:
                Node.Step(message!.Message, message.Entries);
                break;
        }

        Pump();
    }

    private void Pump()
    {
        while (Node.TryTakeReady(out var ready))
        {
            var hardState = ready.HardState;
            if (hardState is { } state)
                _durable = state;
            if (ready.TruncateFrom is { } from)
                Log.TruncateFrom(from);
            foreach (ref readonly var entry in ready.Entries)
                Log.Append(entry);
            _generation = ready.LogGeneration;
            foreach (ref readonly var message in ready.Messages)
                Send(message);
            Node.Advance();
            if (hardState is not null)
                Node.HardStatePersisted(hardState.Value);
            Node.Validate();
        }
    }

    private void Send(in RaftMessage message)
    {
        if (message.Kind != RaftMessageKind.AppendEntries)
        {
            Outbox.Add(new ScopeMessage(message, "", []));
            return;
        }

        // A range is read only while its sender still leads the term of the message.
        if (!Node.IsLeader || Node.Term != message.Term)
            return;
        var entries = Log.Read(message.PrevIndex, message.LastIndex);
        Outbox.Add(
            new ScopeMessage(
                message,
                string.Join(' ', entries.Select(entry => $"{entry.Index}@{entry.Term}{entry.Kind}")),
                entries
            )
        );
    }

    private RaftNode Boot()
    {
        _generation = 0;
        return new RaftNode(
            _options,
            new RestoredState
            {
                HardState = _durable,
                Configuration = _members,
                AckableIndex = Log.LastIndex,
                CommitIndex = LogIndex.Zero,
            },
            Log,
            ConstantRandom.Instance
        );
    }
}
