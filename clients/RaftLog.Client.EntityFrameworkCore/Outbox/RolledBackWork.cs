using System.Transactions;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>
/// After a rollback, a context still regards the transaction's changes as saved, so a repeat may leave them out.
/// Invariant: unless the context was cleared, work with records is repeated with all its writes.
/// </summary>
internal sealed class RolledBackWork(DbContext context, TrackerGeneration generation)
{
    /// <summary>More than the retries of EF Core's execution strategies.</summary>
    private const int EarlierMax = 8;

    /// <summary>A repeat may replace some of the entities that show whether the context has detached all.</summary>
    private const int SampledEntities = 64;

    /// <summary>The latest transactions that are not known to have committed, oldest first.</summary>
    private readonly List<TransactionWork> _earlier = [];
    private StrategyAttempt? _committedIn;

    /// <summary>The latest transaction with a save, until it commits.</summary>
    internal TransactionWork? Latest { get; private set; }

    /// <summary>False if the context was cleared since the latest transaction's last save.</summary>
    internal bool RemembersLatest => Latest is null || IsRemembered(Latest);

    /// <summary>Notes a successful save in a transaction.</summary>
    /// <returns>The reason that the transaction must not commit, or null.</returns>
    internal string? AddSave(object transaction, List<Write> writes, List<PendingRecord> records)
    {
        if (Latest is not { } work || !transaction.Equals(work.Transaction))
            work = Begin(transaction);
        var hadRecords = work.FirstRecord is not null;
        work.Add(writes, records);
        work.Tracked = (generation.Current, [.. context.TrackedEntities().Take(SampledEntities)]);
        return hadRecords || work.FirstRecord is null ? null : FindProblem(work, isComplete: false);
    }

    /// <summary>Returns the reason that a transaction must not commit, or null.</summary>
    internal string? CheckCommit(object transaction)
    {
        if (Latest is not { } work || !transaction.Equals(work.Transaction))
            return null;
        var problem = FindProblem(work, isComplete: true);
        work.MayHaveCommitted = problem is null;
        return problem;
    }

    internal void Committed(object transaction)
    {
        if (Latest is not { } work || !transaction.Equals(work.Transaction))
            return;
        _earlier.RemoveAll(work.Repeats);
        (Latest, _committedIn) = (null, work.Attempt);
    }

    internal void Clear()
    {
        _earlier.Clear();
        (Latest, _committedIn) = (null, null);
    }

    private TransactionWork Begin(object transaction)
    {
        if (Latest?.Transaction is TransactionInformation { Status: TransactionStatus.Committed } ambient)
            Committed(ambient);
        if (Latest is { HasEntities: true })
            _earlier.Add(Latest);
        if (_earlier.Count > EarlierMax)
            _earlier.RemoveAt(0);
        return Latest = new(transaction) { FollowsCommit = _committedIn == StrategyAttempt.Current };
    }

    /// <summary>Some applications detach each entity instead of calling <c>Clear()</c>.</summary>
    private bool IsRemembered(TransactionWork work) =>
        work.Tracked.Generation == generation.Current
        && (
            work.Tracked.Entities is []
            || context.TrackedEntities().Intersect(work.Tracked.Entities, ReferenceEqualityComparer.Instance).Any()
        );

    /// <summary>A repeat without entities is right if only the commit's response was lost.</summary>
    private string? FindProblem(TransactionWork work, bool isComplete) =>
        _earlier
            .Where(each =>
                work.FirstRecord is not null
                || (each.FirstRecord is not null && (work.HasEntities || !each.MayHaveCommitted))
            )
            .Where(each => work.Repeats(each) && IsRemembered(each))
            .Select(each => work.FindOmitted(each, isComplete))
            .FirstOrDefault(static each => each is not null)
            is var (type, _, property)
            ? $"The transaction repeats one that has rolled back, but not its change of {property?.Name ?? "the rows"} in {type.DisplayName()}, because the context regards that as saved. Call ChangeTracker.Clear(), and then repeat all the work."
            : null;
}
