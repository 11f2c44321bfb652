using RaftLog.Coordination;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// Holds read-only responses until a quorum confirms leadership. A read-only request commits no record that would prove
/// that this broker still leads, and a new coordinator may have changed the state (trap 17 in
/// docs/internals/testing/raft-traps.md). One quorum check covers all responses from one mailbox drain.
/// </summary>
/// <remarks>Not thread-safe; only the shard's drain loop calls it.</remarks>
internal sealed class UnconfirmedResponses(CoordinatorShard shard, Partition partition)
{
    private readonly List<QuorumCheck> _inFlight = [];
    private QuorumCheck? _open;

    /// <summary>
    /// Holds a response until <see cref="Confirm"/> succeeds and <paramref name="after"/> is committed.
    /// </summary>
    internal void Add(in CoordinatorResponse response, PendingAppend? after)
    {
        _open ??= new QuorumCheck(shard);
        _open.Responses.Add(response);
        _open.After = after;
    }

    /// <summary>
    /// Starts a quorum check for the responses added since the last call. It completes immediately if the partition
    /// needs no round trip.
    /// </summary>
    internal void Confirm()
    {
        if (_open is not { } quorumCheck)
            return;
        _open = null;
        _inFlight.Add(quorumCheck);
        quorumCheck.Start(partition);
    }

    /// <summary>Removes a quorum check that has succeeded or failed.</summary>
    /// <returns>False if its requests have already failed because leadership ended.</returns>
    internal bool TryTake(QuorumCheck quorumCheck) => _inFlight.Remove(quorumCheck);

    internal IReadOnlyList<CoordinatorResponse> TakeAll()
    {
        List<CoordinatorResponse> all =
        [
            .. _inFlight.SelectMany(static quorumCheck => quorumCheck.Responses),
            .. _open?.Responses ?? [],
        ];
        _inFlight.Clear();
        _open = null;
        return all;
    }

    /// <summary>The responses covered by one quorum check.</summary>
    internal sealed class QuorumCheck(CoordinatorShard shard) : ShardOperation
    {
        /// <summary>The responses, in decision order.</summary>
        internal List<CoordinatorResponse> Responses { get; } = [];

        /// <summary>
        /// The newest in-flight batch that the responses may depend on; null if everything was committed.
        /// </summary>
        internal PendingAppend? After { get; set; }

        /// <summary>True if a quorum confirmed this broker's leadership after the responses were generated.</summary>
        internal bool IsConfirmed { get; private set; }

        internal void Start(Partition partition)
        {
            var read = partition.ConfirmReadAsync();
            if (read.IsCompletedSuccessfully)
                End(read.Result);
            else
                _ = EndAsync(read);
        }

        internal override void Execute(CoordinatorShard shard) => shard.Confirmed(this);

        private async Task EndAsync(Task<Offset?> read) => End(await read);

        private void End(Offset? confirmed)
        {
            IsConfirmed = confirmed is not null;
            shard.Post(this);
        }
    }
}
