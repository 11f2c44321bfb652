using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using RaftLog.Client.Hosting.ExactlyOnce;
using RaftLog.Client.Processing;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>Runs one attempt of a handler in its own service scope, inside its middleware.</summary>
/// <param name="scopes">Creates the service scopes.</param>
/// <param name="handler">The handler's type.</param>
/// <param name="group">The handler's consumer group.</param>
/// <param name="middleware">Services that implement <see cref="IHandlerMiddleware"/>, the outermost first.</param>
internal sealed class HandlerPipeline(IServiceScopeFactory scopes, Type handler, string group, Type[] middleware)
{
    /// <summary>
    /// A conflict that repeats this often is the record's fault, such as a version that is out of date.
    /// </summary>
    private const int ConflictsMax = 30;

    private static readonly TimeSpan ConflictBackoff = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan ConflictBackoffMax = TimeSpan.FromMilliseconds(200);

    internal required TimeProvider Time { get; init; }

    /// <summary>Null for a handler without an inbox.</summary>
    internal required ProgressStoreFactory? CreateProgressStore { get; init; }

    /// <summary>Awaited after a failed attempt, before the failure is counted.</summary>
    internal Func<Task> OnFailure { get; set; } = static () => Task.CompletedTask;

    /// <summary>Throws if the application was disposed without being stopped. Every attempt fails then.</summary>
    internal void ThrowIfDisposed() => scopes.CreateScope().Dispose();

    /// <summary>
    /// Constructs the handler and its middleware once, so that a missing dependency fails the host's start.
    /// </summary>
    internal async Task CheckAsync<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler
    >()
        where THandler : class
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            try
            {
                scope.ServiceProvider.GetRequiredService<THandler>();
            }
            catch (InvalidOperationException e)
                when (MissingProducer.Of(typeof(THandler), scope.ServiceProvider) is { } advice)
            {
                throw new InvalidOperationException(advice, e);
            }

            foreach (var type in middleware)
                scope.ServiceProvider.GetRequiredService(type);
        }
    }

    /// <summary>Runs the attempt for one record. Only middleware needs it in a list.</summary>
    internal ValueTask<IReadOnlyList<OutputRecord>> RunAsync<TInput, TKey, TValue>(
        RecordProcessor<TKey, TValue> processor,
        HandlerCall<TInput> call,
        TInput input,
        in ConsumedRecord<TKey, TValue> record,
        in ConsumedRecord<byte[], byte[]> rawRecord,
        int attempt,
        IProgressStore? progress,
        CancellationToken ct
    ) =>
        middleware.Length == 0
            ? RunAsync(processor, call, input, [], [], attempt, progress, ct)
            : RunAsync(processor, call, input, [record], [rawRecord], attempt, progress, ct);

    /// <returns>
    /// The output of the last handler call; empty if that call failed or the middleware never called the handler.
    /// </returns>
    internal async ValueTask<IReadOnlyList<OutputRecord>> RunAsync<TInput, TKey, TValue>(
        RecordProcessor<TKey, TValue> processor,
        HandlerCall<TInput> call,
        TInput input,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        IReadOnlyList<ConsumedRecord<byte[], byte[]>> rawRecords,
        int attempt,
        IProgressStore? progress,
        CancellationToken ct
    )
    {
        Backoff? backoff = null;
        for (var conflicts = 0; ; conflicts++)
        {
            var context =
                middleware.Length == 0
                    ? null
                    : new HandlerContext<TKey, TValue>
                    {
                        Records = records,
                        HandlerType = handler,
                        GroupId = group,
                        Attempt = attempt,
                        RawRecords = rawRecords,
                        Delivery = input as ShareDelivery<TKey, TValue>,
                        Progress = progress,
                    };
            try
            {
                var scope = scopes.CreateAsyncScope();
                await using (scope.ConfigureAwait(false))
                {
                    var running = context is null
                        ? call(scope.ServiceProvider, input, ct)
                        : RunMiddlewareAsync(scope.ServiceProvider, call, input, context, ct);
                    return await running.ConfigureAwait(false);
                }
            }
            catch (Exception) when (context is { HasConflict: true } && conflicts < ConflictsMax)
            {
                await Task.Delay((backoff ??= new(ConflictBackoff, ConflictBackoffMax)).Next(), Time, ct)
                    .ConfigureAwait(false);

                // The handler may have changed the values.
                records = await processor.DeserializeAsync(rawRecords, ct).ConfigureAwait(false);
                input = WithRecords(input, records);
            }
            catch
            {
                await OnFailure().ConfigureAwait(false);
                throw;
            }
        }
    }

    private static TInput WithRecords<TInput, TKey, TValue>(
        TInput input,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records
    ) =>
        (TInput)(
            input switch
            {
                ShareDelivery<TKey, TValue> delivery => delivery.With(records[0]),
                ConsumedRecord<TKey, TValue> => records[0],
                _ => (object)records,
            }
        );

    private async ValueTask<IReadOnlyList<OutputRecord>> RunMiddlewareAsync<TInput, TKey, TValue>(
        IServiceProvider scope,
        HandlerCall<TInput> call,
        TInput input,
        HandlerContext<TKey, TValue> context,
        CancellationToken ct
    )
    {
        return await InvokeAsync(0, ct).ConfigureAwait(false);

        async Task<IReadOnlyList<OutputRecord>> InvokeAsync(int index, CancellationToken given)
        {
            // A token that middleware passes on may be shared with other attempts, so it cannot identify this attempt.
            using var alias = given == ct ? null : new HandlerAttempt(given, HandlerAttempt.Of(ct));
            var token = alias?.Token ?? ct;
            if (index == middleware.Length)
                return await call(scope, context.Selection is TInput part ? part : input, token).ConfigureAwait(false);

            // The last call of next, and the calls that were still running when it began, such as one that timed out.
            List<Task<IReadOnlyList<OutputRecord>>> calls = [];
            var current = (IHandlerMiddleware)scope.GetRequiredService(middleware[index]);
            await current.InvokeAsync(context, NextAsync, token).ConfigureAwait(false);
            Task<IReadOnlyList<OutputRecord>>? succeeded;
            lock (calls)
                succeeded = calls.FindLast(static each => each.IsCompletedSuccessfully);
            return succeeded is null ? [] : await succeeded.ConfigureAwait(false);

            ValueTask NextAsync(CancellationToken next)
            {
                lock (calls)
                    calls.RemoveAll(static each => each.IsCompleted);
                var running = InvokeAsync(index + 1, next);
                lock (calls)
                    calls.Add(running);
                return new ValueTask(running);
            }
        }
    }
}
