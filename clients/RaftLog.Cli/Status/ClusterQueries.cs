using RaftLog.Admin.Status;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Status;

/// <summary>
/// Runs queries that need the controller or every coordinator, and reports the outages that affect them.
/// </summary>
internal static class ClusterQueries
{
    private const string QueryFailure = "The cluster cannot respond to this query.";

    /// <summary>Long enough for a leader election.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>No topic has an empty name, so the report lists no partitions.</summary>
    private static readonly StatusQuery WithoutTopics = new(Topic: "");

    internal static Task<List<GroupListing>> ListGroupsAsync(Invocation run, AdminClient admin) =>
        ListAsync(run, admin, TopicNames.ConsumerOffsets, admin.ListGroupsAsync);

    internal static Task<List<TransactionListing>> ListTransactionsAsync(Invocation run, AdminClient admin) =>
        ListAsync(run, admin, TopicNames.TransactionState, admin.ListTransactionsAsync);

    /// <summary>Runs a query, but stops waiting for it if the cluster cannot elect a controller.</summary>
    /// <exception cref="CliException">A majority of the metadata voters is down.</exception>
    internal static async Task<T> RunAsync<T>(Invocation run, AdminClient admin, Func<CancellationToken, Task<T>> query)
    {
        T result = default!; // WaitAsync returns only after the query has set the result.
        await WaitAsync(run, admin, QueryFailure, async ct => result = await query(ct));
        return result;
    }

    /// <summary>Like <see cref="RunAsync"/>, with <paramref name="failure"/> as the error's first line.</summary>
    internal static async Task WaitAsync(
        Invocation run,
        AdminClient admin,
        string failure,
        Func<CancellationToken, Task> query
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        var (result, outage) = (query(end.Token), WaitForLostMajorityAsync(admin, end.Token));
        var isLost = await Task.WhenAny(result, outage) == outage && outage.IsCompletedSuccessfully;
        try
        {
            if (isLost)
                throw LostMajorityError(failure);
            await result;
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(result, outage).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static CliException LostMajorityError(string failure) =>
        new(
            ExitCode.Failed,
            failure,
            "There is no controller, because a majority of the metadata voters is down.",
            "Find the brokers to start: raftlog cluster health"
        );

    private static async Task WaitForLostMajorityAsync(AdminClient admin, CancellationToken ct)
    {
        do await Task.Delay(CheckInterval, ct);
        while (await LiveStatus.ReadAsync(admin, WithoutTopics, ct) is not { HasMetadataQuorum: false });
    }

    /// <summary>
    /// Each broker lists only what it coordinates, so an offline partition of the topic causes no error.
    /// </summary>
    private static async Task<List<T>> ListAsync<T>(
        Invocation run,
        AdminClient admin,
        string topic,
        Func<CancellationToken, IAsyncEnumerable<T>> list
    )
    {
        var rows = await RunAsync(run, admin, ct => list(ct).ToListAsync(ct).AsTask());
        var cluster = await BestEffortQuery.RunAsync(run, "the brokers", admin.DescribeClusterAsync);
        if (cluster?.Brokers.Any(static broker => broker.IsFenced) != true)
            return rows;
        var status = await LiveStatus.ReadAsync(admin, new StatusQuery(topic), run.Token);

        // Brokers that were shut down are fenced, so the listing has not waited for them.
        if (status is { HasMetadataQuorum: false })
            throw LostMajorityError(QueryFailure);
        if (status?.Topics.GetValueOrDefault(topic)?.Count(static each => each.Leader is null) is > 0 and var offline)
            run.Terminal.WriteLines(
                $"warning: The list may be incomplete, because {topic} has {DisplayFormat.Count(offline, "offline partition")}."
            );
        return rows;
    }
}
