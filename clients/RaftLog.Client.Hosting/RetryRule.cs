using RaftLog.Client.Hosting.Handlers;

namespace RaftLog.Client.Hosting;

/// <summary>
/// The treatment of a record whose handler, middleware or deserializer throws a given exception. Set in
/// <see cref="HandlerOptions{TKey,TValue}.RetryRules"/>. Change a rule's attempts or backoff with a <c>with</c>
/// expression.
/// </summary>
/// <remarks>
/// Only <see cref="RetryForever"/> applies to a schema registry outage, and to a deserializer's I/O error. A rule for
/// <see cref="Exception"/> itself applies to a deserializer only if the exception proves that the record is malformed.
/// Nor does it apply to output that the cluster or the registry refuses for every record, such as an incompatible
/// schema.
/// </remarks>
public sealed record RetryRule
{
    private static readonly RetryRule Default = Of<Exception>(null, FinalAction.DeadLetter, attemptsMax: null);
    private static readonly RetryRule Malformed = Default with { AttemptsMax = 1 };
    private static readonly RetryRule Transient = Of<Exception>(null, FinalAction.KeepRetrying, attemptsMax: 1);

    /// <summary>A handler should continue soon after an outage, however long that was.</summary>
    private static readonly TimeSpan TransientBackoffMax = TimeSpan.FromSeconds(5);

    private readonly Type _exceptionType;
    private readonly Func<Exception, bool>? _predicate;

    private RetryRule(Type exceptionType, Func<Exception, bool>? predicate) =>
        (_exceptionType, _predicate) = (exceptionType, predicate);

    /// <summary>
    /// The number of failed attempts under this rule before the record is dead-lettered or skipped, or, with
    /// <see cref="RetryForever"/>, before the health check fails. Failures that match other rules do not count. Null
    /// for the handler's <see cref="HandlerOptions{TKey,TValue}.AttemptsMax"/>.
    /// </summary>
    public int? AttemptsMax { get; init; }

    /// <summary>
    /// The first backoff, which doubles with each failure. Null for the handler's
    /// <see cref="HandlerOptions{TKey,TValue}.RetryBackoff"/>.
    /// </summary>
    public TimeSpan? RetryBackoff { get; init; }

    /// <summary>
    /// The longest backoff. Null for the handler's <see cref="HandlerOptions{TKey,TValue}.RetryBackoffMax"/>, or for
    /// this rule's <see cref="RetryBackoff"/> if that is longer.
    /// </summary>
    public TimeSpan? RetryBackoffMax { get; init; }

    internal FinalAction FinalAction { get; private init; }

    internal bool UsesRetryTopics => FinalAction == FinalAction.DeadLetter && !NeedsDeadLetterTopic;

    private bool NeedsDeadLetterTopic { get; init; }

    /// <summary>
    /// Retries the record, and then sends it to the next retry topic or the dead-letter topic. Without either, the
    /// record is retried until it succeeds.
    /// </summary>
    /// <param name="attemptsMax">The number of attempts, including the first.</param>
    /// <param name="predicate">Narrows the rule; null to match every exception of the type.</param>
    /// <typeparam name="TException">The type that the rule matches, with its derived types.</typeparam>
    public static RetryRule Retry<TException>(int attemptsMax, Func<TException, bool>? predicate = null)
        where TException : Exception => Of(predicate, FinalAction.DeadLetter, attemptsMax);

    /// <summary>
    /// Retries the record until it succeeds, and never dead-letters it. Intended for dependency outages. Blocks the
    /// records ordered after it.
    /// </summary>
    /// <param name="predicate">Narrows the rule; null to match every exception of the type.</param>
    /// <typeparam name="TException">The type that the rule matches, with its derived types.</typeparam>
    public static RetryRule RetryForever<TException>(Func<TException, bool>? predicate = null)
        where TException : Exception => Of(predicate, FinalAction.KeepRetrying, attemptsMax: null);

    /// <summary>
    /// Sends the record to <see cref="HandlerOptions{TKey,TValue}.DeadLetterTopic"/>, which must be set, without a
    /// retry.
    /// </summary>
    /// <inheritdoc cref="RetryForever"/>
    public static RetryRule DeadLetter<TException>(Func<TException, bool>? predicate = null)
        where TException : Exception =>
        Of(predicate, FinalAction.DeadLetter, attemptsMax: 1) with
        {
            NeedsDeadLetterTopic = true,
        };

    /// <summary>Logs a warning and commits the record's offset, without a retry or a dead letter.</summary>
    /// <inheritdoc cref="RetryForever"/>
    public static RetryRule Skip<TException>(Func<TException, bool>? predicate = null)
        where TException : Exception => Of(predicate, FinalAction.Skip, attemptsMax: 1);

    /// <exception cref="ArgumentException">A rule is out of range, cannot be applied, or can never match.</exception>
    internal static void Check(IReadOnlyList<RetryRule> rules, bool hasDeadLetterTopic)
    {
        for (var i = 0; i < rules.Count; i++)
        {
            var (rule, name) = (rules[i], $"RetryRules[{i}]");
            if (rule is null)
                throw new ArgumentException($"{name} is null. Remove it.");
            if (rule.AttemptsMax < 1)
                throw new ArgumentException($"{name}.AttemptsMax is {rule.AttemptsMax}. It must be at least 1.");
            if (rule.RetryBackoff is { } first)
                RaftLogClientOptions.CheckPositive(first, $"{name}.RetryBackoff");
            if (rule.RetryBackoffMax is { } max)
                RaftLogClientOptions.CheckPositive(max, $"{name}.RetryBackoffMax");
            if (rule.NeedsDeadLetterTopic && !hasDeadLetterTopic)
                throw new ArgumentException(
                    $"{name} dead-letters {rule._exceptionType.Name}, but DeadLetterTopic is null. Set DeadLetterTopic, or use Skip."
                );
            if (
                rules
                    .Take(i)
                    .FirstOrDefault(r =>
                        r._predicate is null && r._exceptionType.IsAssignableFrom(rule._exceptionType)
                    ) is
                { } wider
            )
            {
                throw new ArgumentException(
                    $"{name} for {rule._exceptionType.Name} can never match, because the rule for {wider._exceptionType.Name} comes first. Move it up."
                );
            }
        }
    }

    /// <summary>The rule for a failure that none of the application's rules matches.</summary>
    internal static RetryRule DefaultFor(Failure failure) =>
        failure.IsTransient ? Transient
        : failure.Kind == FailureKind.Malformed ? Malformed
        : Default;

    /// <summary>Runs the application's predicate, which may throw.</summary>
    internal bool Matches(Failure failure)
    {
        // A rule that names the type of such an exception declares that the exception is the record's fault.
        var mayApply =
            !failure.IsTransient
            || FinalAction == FinalAction.KeepRetrying
            || (failure.Kind is FailureKind.Unknown or FailureKind.Output && _exceptionType != typeof(Exception));
        return mayApply
            && _exceptionType.IsInstanceOfType(failure.Reason)
            && _predicate?.Invoke(failure.Reason) != false;
    }

    internal (TimeSpan First, TimeSpan Max) BackoffWith(TimeSpan handlerFirst, TimeSpan handlerMax) =>
        ReferenceEquals(this, Transient) && handlerFirst < TransientBackoffMax && TransientBackoffMax < handlerMax
            ? (handlerFirst, TransientBackoffMax)
            : (
                RetryBackoff ?? handlerFirst,
                RetryBackoffMax ?? (RetryBackoff > handlerMax ? RetryBackoff.Value : handlerMax)
            );

    private static RetryRule Of<TException>(Func<TException, bool>? predicate, FinalAction action, int? attemptsMax)
        where TException : Exception =>
        new(typeof(TException), predicate is null ? null : e => predicate((TException)e))
        {
            FinalAction = action,
            AttemptsMax = attemptsMax,
        };
}
