using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Simulation.Consensus;

/// <summary>
/// Drives three Raft cores on one thread, with in-memory logs. Each round sends new proposals in one message per
/// follower, flushes them immediately, and completes committed proposals one by one. Does not allocate after warm-up.
/// </summary>
public sealed class CoreGroup
{
    private const int Voters = 3;
    private readonly Replica[] _replicas = new Replica[Voters];
    private readonly Payload _payload;
    private readonly Completion[] _completions =
    [
        .. Enumerable.Range(0, RingLog.Capacity).Select(_ => new Completion()),
    ];
    private LogIndex _completed;

    public CoreGroup(int payloadBytes = 128)
    {
        _payload = new PayloadPool().Copy(new byte[payloadBytes]);
        var members = Enumerable
            .Range(1, Voters)
            .Select(id => new Member(new NodeId(id), new Guid(id, 0, 0, new byte[8])));
        var configuration = RaftConfiguration.Create(members);
        for (var i = 0; i < Voters; i++)
            _replicas[i] = new Replica(i + 1, configuration);
        _replicas[0].Node.Campaign();
        while (!Leader.IsLeader || Leader.CommitIndex.Value == 0)
            Round();
    }

    public RaftNode Leader => _replicas[0].Node;

    public RaftNode Follower => _replicas[1].Node;

    /// <summary>Proposals whose completion was called.</summary>
    public long Completed { get; private set; }

    /// <summary>
    /// Proposes entries, each with a separate completion, and runs the group until all have completed.
    /// </summary>
    public void ProposeAndComplete(int count)
    {
        var target = Completed + count;
        for (var i = 0; i < count; i++)
        {
            var result = Leader.Propose(EntryKind.Data, recordSpan: 1, appendTimeMs: 0, _payload, out var entry);
            if (result != ProposeResult.Accepted)
                throw new InvalidOperationException($"refused: {result}");
            _completions[entry.Index.Value % RingLog.Capacity].Arm(this);
        }

        while (Completed < target)
            Round();
    }

    /// <summary>Ticks every replica, and delivers the heartbeats and their responses.</summary>
    public void Tick()
    {
        foreach (var replica in _replicas)
            replica.Node.Tick();
        Round();
        Round();
    }

    private void Round()
    {
        foreach (var replica in _replicas)
            replica.CarryOut(this);
        while (_completed < Leader.CommitIndex)
        {
            _completed += 1;
            _completions[_completed.Value % RingLog.Capacity].Complete();
        }
    }

    private void Deliver(Replica from, in RaftMessage message)
    {
        var entries =
            message.Kind == RaftMessageKind.AppendEntries
                ? from.Log.Read(message.PrevIndex, message.LastIndex)
                : default;
        _replicas[message.To.Value - 1].Node.Step(message, entries);
    }

    private sealed class Completion
    {
        private CoreGroup? _group;

        public void Arm(CoreGroup group) => _group = group;

        public void Complete()
        {
            if (_group is null)
                return;
            _group.Completed++;
            _group = null;
        }
    }

    private sealed class Replica(int id, RaftConfiguration configuration)
    {
        public RingLog Log { get; } = new();

        public RaftNode Node =>
            field ??= new RaftNode(
                new RaftOptions { SelfId = new NodeId(id), MaxUncommittedBytes = long.MaxValue },
                new RestoredState
                {
                    HardState = new HardState(
                        Term.Zero,
                        NodeId.None,
                        configuration.Find(new NodeId(id))!.Value.ReplicaUuid
                    ),
                    Configuration = configuration,
                    AckableIndex = LogIndex.Zero,
                    CommitIndex = LogIndex.Zero,
                },
                Log,
                new SeededRandom((ulong)id)
            );

        public void CarryOut(CoreGroup group)
        {
            while (Node.TryTakeReady(out var ready))
            {
                foreach (ref readonly var entry in ready.Entries)
                    Log.Append(entry);
                var hardState = ready.HardState;
                var (flushed, generation) = (ready.Entries.Length > 0, ready.LogGeneration);
                foreach (ref readonly var message in ready.Messages)
                    group.Deliver(this, message);
                Node.Advance();
                if (hardState is { } state)
                    Node.HardStatePersisted(state);
                if (flushed)
                    Node.EntriesAckable(Log.LastIndex, Log.TermAt(Log.LastIndex), generation);
                Log.TrimTo(Node.CommitIndex);
            }
        }
    }

    /// <summary>
    /// The newest entries in a ring whose second half mirrors the first, so that any range is one span.
    /// </summary>
    private sealed class RingLog : ILogView
    {
        public const int Capacity = 1 << 15;
        private readonly LogEntry[] _ring = new LogEntry[Capacity * 2];
        private Term _boundaryTerm;

        public LogIndex FirstIndex { get; private set; } = new(1);

        public LogIndex LastIndex { get; private set; }

        /// <summary>An append to this log counts as written at once.</summary>
        public long PendingBytes => 0;

        public Offset EndOffset { get; private set; }

        public Term TermAt(LogIndex index) => index < FirstIndex ? _boundaryTerm : _ring[index.Value % Capacity].Term;

        public LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter)
        {
            while (notAfter >= FirstIndex && TermAt(notAfter) > term)
                notAfter -= 1;
            return notAfter;
        }

        public LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax) =>
            LogIndex.Min(last, from + (bytesMax / 192));

        public void Append(in LogEntry entry)
        {
            var slot = entry.Index.Value % Capacity;
            _ring[slot] = _ring[slot + Capacity] = entry;
            (LastIndex, EndOffset) = (entry.LastIndex, entry.EndOffset);
        }

        public ReadOnlySpan<LogEntry> Read(LogIndex after, LogIndex last) =>
            new(_ring, (int)((after.Value + 1) % Capacity), (int)(last - after));

        /// <summary>Trims the log, but keeps half of the ring for lagging followers.</summary>
        public void TrimTo(LogIndex commit)
        {
            var boundary = commit - (Capacity / 2);
            if (boundary < FirstIndex)
                return;
            _boundaryTerm = TermAt(boundary);
            FirstIndex = boundary + 1;
        }
    }
}
