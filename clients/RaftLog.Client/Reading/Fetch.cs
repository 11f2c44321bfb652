using RaftLog.Client.Connections;

namespace RaftLog.Client.Reading;

/// <summary>A fetch that is under way.</summary>
/// <typeparam name="TCursor">What its owner keeps of each partition.</typeparam>
/// <param name="Leader">Who was asked.</param>
/// <param name="Cursors">The partitions.</param>
/// <param name="Answer">What comes.</param>
/// <param name="Rows">The response's rows once it has arrived; valid until the next fetch from this leader starts.</param>
internal sealed record Fetch<TCursor>(BrokerAddress Leader, TCursor[] Cursors, Task<Answer<FetchResponse>> Answer, List<FetchRow> Rows)
{
    internal Problem? Problem { get; private set; }

    /// <summary>The answer; null when there is none, and then there is a problem unless the reader was cancelled.</summary>
    internal async ValueTask<Answer<FetchResponse>?> TryGetAsync()
    {
        try
        {
            return await Answer.ConfigureAwait(false);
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

    /// <summary>Gives back what comes, if something does.</summary>
    internal void Abandon() => _ = Answer.ContinueWith(
        static answer =>
        {
            if (answer.IsCompletedSuccessfully) answer.Result.Dispose();
            else _ = answer.Exception;
        },
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}
