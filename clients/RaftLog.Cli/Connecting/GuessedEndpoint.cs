using System.Net;
using System.Text.Json;
using RaftLog.Cli.Topics;
using RaftLog.Server.AdminApi;

namespace RaftLog.Cli;

/// <summary>An admin endpoint that nobody has named. What answers at the usual port of a broker's machine may be another cluster, such as that of <c>raftlog dev</c>.</summary>
internal static class GuessedEndpoint
{
    /// <summary>The id of the cluster at the bootstrap servers; null when they do not tell it soon, as in the outage that is to be explained.</summary>
    /// <exception cref="CliException">A secret is missing.</exception>
    internal static async Task<string?> MeantClusterAsync(Invocation run)
    {
        var options = await run.Connection.ClientOptionsAsync();
        var id = await Sideline.AskAsync(run, "The cluster's brokers", async ct =>
        {
            await using var client = new RaftLogClient(options);
            await client.ConnectAsync(ct);
            return client.ClusterId ?? "";
        });
        return id is "" ? null : id;
    }

    /// <summary>Why the endpoint is not to be asked; null when it is of the cluster that is meant, or is none that has an overview.</summary>
    /// <exception cref="CliException">It cannot be reached, or does not let this user in.</exception>
    internal static async Task<CliException?> MismatchAsync(Invocation run, AdminEndpoint endpoint, string meant)
    {
        endpoint.WithholdsPassword = true;
        var (status, body) = await endpoint.GetAsync(ApiRoutes.Prefix[1..] + "overview", run.Token);
        if (status != HttpStatusCode.OK || ClusterIn(body) is not { } found) return null;
        if (found == meant)
        {
            endpoint.WithholdsPassword = false;
            return null;
        }

        return new CliException(
            ExitCode.WrongUse,
            $"The admin endpoint {endpoint.Url} is of another cluster.",
            $"It belongs to cluster {found}, and {run.Connection.Settings.BootstrapServers} to cluster {meant}.",
            "Name the right one with --admin-url. Only RaftLog has this endpoint; Apache Kafka has not.");
    }

    /// <summary>Only that one field is read, so the rest may be of any release.</summary>
    private static string? ClusterIn(string overview)
    {
        try
        {
            return JsonElement.Parse(overview) is { ValueKind: JsonValueKind.Object } fields && fields.TryGetProperty("clusterId", out var id) ? id.ToString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
