using RaftLog.Client.Connections;

namespace RaftLog.Client.Reading;

/// <summary>An in-flight fetch.</summary>
/// <typeparam name="TCursor">The owner's per-partition state.</typeparam>
/// <param name="Leader">The broker that received the request.</param>
/// <param name="Cursors">The partitions.</param>
/// <param name="Response">The pending response.</param>
/// <param name="Rows">
/// The response's rows once it has arrived; valid until the next fetch from this leader starts.
/// </param>
internal sealed record Fetch<TCursor>(
    BrokerAddress Leader,
    TCursor[] Cursors,
    Task<PooledResponse<FetchResponse>> Response,
    List<FetchRow> Rows
)
{
    internal Problem? Problem { get; private set; }

    /// <summary>Returns the response. On failure or cancellation, sets <c>Problem</c> and returns null.</summary>
    internal async ValueTask<PooledResponse<FetchResponse>?> TryGetAsync()
    {
        try
        {
            return await Response.ConfigureAwait(false);
        }
        catch (CallFailedException e)
        {
            Problem = e.Problem;
        }
        catch (OperationCanceledException)
        {
            Problem = new Problem(ErrorCode.NetworkException);
        }

        return null;
    }

    /// <summary>Discards the fetch and disposes its response when it arrives.</summary>
    internal void Abandon() =>
        _ = Response.ContinueWith(
            static response =>
            {
                if (response.IsCompletedSuccessfully)
                    response.Result.Dispose();
                else
                    _ = response.Exception;
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
}
