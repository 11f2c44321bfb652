using RaftLog.Coordination;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// Answers that tell what is committed and append nothing: no commit of their own shows that this broker still leads, and another coordinator may
/// have gone on meanwhile (trap 17). A quorum is asked, once for everything that was decided in one drain.
/// </summary>
/// <remarks>Not thread-safe; the shard's drain is the only caller.</remarks>
internal sealed class UnconfirmedAnswers(CoordinatorShard shard, Partition partition)
{
    private readonly List<Round> _underWay = [];
    private Round? _open;

    /// <summary>Holds an answer back until <see cref="Confirm"/> and, after that, until <paramref name="after"/> is committed.</summary>
    internal void Add(in TicketAnswer answer, PendingAppend? after)
    {
        _open ??= new Round(shard);
        _open.Answers.Add(answer);
        _open.After = after;
    }

    /// <summary>Asks for all that were added since the last time. Answers that need no confirmation leave at once.</summary>
    internal void Confirm()
    {
        if (_open is not { } round) return;
        _open = null;
        _underWay.Add(round);
        round.Ask(partition);
    }

    /// <summary>A quorum has answered, or has not.</summary>
    /// <returns>False when the answers have been given already, since leadership ended.</returns>
    internal bool TryTake(Round round) => _underWay.Remove(round);

    /// <summary>Gives out all answers there are, and forgets them.</summary>
    internal IReadOnlyList<TicketAnswer> TakeAll()
    {
        List<TicketAnswer> all = [.. _underWay.SelectMany(static round => round.Answers), .. _open?.Answers ?? []];
        _underWay.Clear();
        _open = null;
        return all;
    }

    /// <summary>What is asked about together.</summary>
    internal sealed class Round(CoordinatorShard shard) : ShardOperation
    {
        /// <summary>The answers, in the order they were decided.</summary>
        internal List<TicketAnswer> Answers { get; } = [];

        /// <summary>The last batch that one of them may speak of; null when everything was committed.</summary>
        internal PendingAppend? After { get; set; }

        /// <summary>Whether a quorum took this broker for the leader after the answers were decided.</summary>
        internal bool IsConfirmed { get; private set; }

        internal void Ask(Partition partition)
        {
            var read = partition.ConfirmReadAsync();
            if (read.IsCompletedSuccessfully) End(read.Result);
            else _ = EndAsync(read);
        }

        /// <inheritdoc/>
        internal override void Execute(CoordinatorShard shard) => shard.Confirmed(this);

        private async Task EndAsync(Task<Offset?> read) => End(await read);

        private void End(Offset? confirmed)
        {
            IsConfirmed = confirmed is not null;
            shard.Post(this);
        }
    }
}
