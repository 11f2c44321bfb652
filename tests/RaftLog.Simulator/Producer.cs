namespace RaftLog.Simulator;

/// <summary>
/// One producer of one group, with one batch under way. An idempotent one retries it until it is acknowledged; a plain
/// one (id below 0) goes on with the next.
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
    /// Starts over as another producer: what the group remembers of it may be gone, and it was told so.
    /// </summary>
    internal void BeginAnew(long newId)
    {
        if (!IsIdempotent)
            return;
        (Id, Sequence, IsWaiting) = (newId, 0, false);
    }
}
