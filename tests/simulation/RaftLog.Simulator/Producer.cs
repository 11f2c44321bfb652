namespace RaftLog.Simulator;

/// <summary>
/// A producer for one group, with one batch in flight. An idempotent producer retries until the batch is acknowledged.
/// A non-idempotent producer (negative id) moves on to the next batch.
/// </summary>
internal sealed class Producer(int group, long id)
{
    internal int Group => group;

    internal long Id { get; private set; } = id;

    internal bool IsIdempotent => Id >= 0;

    internal int Sequence { get; set; }

    internal int Records { get; set; }

    internal int Value { get; set; }

    internal bool IsWaiting { get; set; }

    internal long SentAt { get; set; }

    internal long Acknowledged { get; set; }

    /// <summary>
    /// Restarts with a new producer id, after learning that the group may have lost its producer state.
    /// </summary>
    internal void BeginAnew(long newId)
    {
        if (!IsIdempotent)
            return;
        (Id, Sequence, IsWaiting) = (newId, 0, false);
    }
}
