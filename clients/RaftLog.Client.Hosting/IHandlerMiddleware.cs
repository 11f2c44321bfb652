namespace RaftLog.Client.Hosting;

/// <summary>
/// Code that runs around each attempt of a handler, such as logging, a timeout or a database transaction. Added by
/// <see cref="RaftLogBuilder.AddMiddleware{TMiddleware}()"/>, and resolved from the same scope as the handler.
/// </summary>
public interface IHandlerMiddleware
{
    /// <summary>
    /// Runs one attempt. If this method returns, the records count as processed, even if <paramref name="next"/> threw
    /// or was not called. If it throws, the attempt fails and the retry rules apply to the exception.
    /// </summary>
    /// <param name="context">The records and their handler.</param>
    /// <param name="next">Calls the next middleware, or the handler, with the given token.</param>
    /// <param name="ct">Cancelled when the application's shutdown timeout expires.</param>
    /// <typeparam name="TKey">The type of the handler's keys.</typeparam>
    /// <typeparam name="TValue">The type of the handler's values.</typeparam>
    ValueTask InvokeAsync<TKey, TValue>(
        HandlerContext<TKey, TValue> context,
        Func<CancellationToken, ValueTask> next,
        CancellationToken ct
    );
}
