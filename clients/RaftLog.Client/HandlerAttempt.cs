using System.Collections.Concurrent;

namespace RaftLog.Client;

/// <summary>
/// A running attempt of a handler. Each attempt has its own cancellation token, so a producer call that receives the
/// token identifies the attempt as its caller. Thread-safe.
/// </summary>
internal sealed class HandlerAttempt : IDisposable
{
    private static readonly ConcurrentDictionary<CancellationToken, HandlerAttempt> Running = new();

    private readonly CancellationTokenSource _source;

    /// <param name="ct">Cancels <see cref="Token"/> until the attempt is disposed.</param>
    /// <param name="outer">A running attempt that the new token identifies too; null to begin a new attempt.</param>
    internal HandlerAttempt(CancellationToken ct, HandlerAttempt? outer = null)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Token = _source.Token;
        Running[Token] = outer ?? this;
    }

    internal CancellationToken Token { get; }

    /// <summary>The value of <see cref="FlushScope.Sequence"/> when the attempt began.</summary>
    internal long BegunAt { get; } = FlushScope.Sequence;

    /// <summary>Returns the running attempt that has the token; null for any other token.</summary>
    internal static HandlerAttempt? Of(CancellationToken ct) =>
        ct.CanBeCanceled && Running.TryGetValue(ct, out var attempt) ? attempt : null;

    public void Dispose()
    {
        Running.TryRemove(Token, out _);
        _source.Dispose();
    }
}
