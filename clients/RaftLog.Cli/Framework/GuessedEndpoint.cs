using System.Net;
using System.Text.Json;
using RaftLog.Admin;

namespace RaftLog.Cli;

/// <summary>
/// Verifies an admin URL that was derived from the bootstrap servers, or configured for other servers. It may belong to
/// another cluster, such as <c>raftlog dev</c>.
/// </summary>
internal static class GuessedEndpoint
{
    /// <summary>
    /// Returns the cluster id of the bootstrap servers, or null if they do not respond promptly, as during an outage.
    /// </summary>
    /// <exception cref="CliException">A secret is missing.</exception>
    internal static async Task<string?> GetExpectedClusterIdAsync(Invocation run)
    {
        var options = await run.Connection.ClientOptionsAsync();
        var id = await BestEffortQuery.RunAsync(run, "the cluster id", async ct =>
        {
            await using var client = new RaftLogClient(options);
            await client.ConnectAsync(ct);
            return client.ClusterId ?? "";
        });
        return id is "" ? null : id;
    }

    /// <summary>Verifies even an explicit URL, for a change that uses both the endpoint and the brokers.</summary>
    /// <exception cref="CliException">The endpoint belongs to another cluster, or cannot be reached.</exception>
    internal static async Task RequireSameClusterAsync(Invocation run, Uri url)
    {
        using var endpoint = await run.Connection.OpenAdminAsync(url);
        if (await FindMismatchAsync(run, endpoint, (await run.ConnectAsync()).ClusterId ?? "") is { } mismatch)
            throw mismatch;
    }

    /// <summary>
    /// Returns an error if the endpoint belongs to another cluster. Returns null if the cluster id matches or the
    /// endpoint serves no overview.
    /// </summary>
    /// <exception cref="CliException">The endpoint cannot be reached, or rejects this user.</exception>
    internal static async Task<CliException?> FindMismatchAsync(
        Invocation run,
        AdminEndpoint endpoint,
        string expectedClusterId
    )
    {
        endpoint.WithholdsPassword = run.Connection.Settings.IsAdminUrlDerived;
        var (status, body) = await endpoint.GetAsync(AdminContract.ApiPrefix[1..] + "overview", run.Token);
        if (status != HttpStatusCode.OK || ParseClusterId(body) is not { } found)
            return null;
        if (found == expectedClusterId)
        {
            endpoint.WithholdsPassword = false;
            return null;
        }

        return new CliException(
            ExitCode.UsageError,
            $"The admin endpoint {endpoint.Url} belongs to another cluster.",
            $"It belongs to cluster {found}, and {run.Connection.Settings.BootstrapServers} to cluster {expectedClusterId}.",
            "Name the same cluster with --admin-url and --bootstrap-servers. Only RaftLog has this endpoint; Apache Kafka does not."
        );
    }

    /// <summary>Reads only <c>clusterId</c>, so it works with the overview of any release.</summary>
    private static string? ParseClusterId(string overview)
    {
        try
        {
            return
                JsonElement.Parse(overview) is { ValueKind: JsonValueKind.Object } fields
                && fields.TryGetProperty("clusterId", out var id)
                ? id.ToString()
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
