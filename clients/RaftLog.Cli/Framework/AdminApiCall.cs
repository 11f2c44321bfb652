using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RaftLog.Admin;
using RaftLog.Admin.Models;

namespace RaftLog.Cli;

/// <summary>
/// Calls <c>/api/v1</c>. Any broker can respond for the whole cluster, so brokers that are down or still starting are
/// skipped.
/// </summary>
internal static class AdminApiCall
{
    /// <param name="run">Provides the connection settings.</param>
    /// <param name="path">The path relative to <c>/api/v1/</c>.</param>
    /// <param name="typeInfo">The JSON type of the response.</param>
    /// <param name="extraTimeout">Extra time added to the request timeout.</param>
    /// <exception cref="CliException">
    /// No broker responds, the request is rejected, or the endpoint belongs to another cluster.
    /// </exception>
    internal static async Task<TResponse> GetAsync<TResponse>(
        Invocation run,
        string path,
        JsonTypeInfo<TResponse> typeInfo,
        TimeSpan extraTimeout
    )
    {
        var expectedClusterId = await FindExpectedClusterIdAsync(run);
        return (await GetFromAnyAsync(run, expectedClusterId, path, typeInfo, extraTimeout)).Answer;
    }

    /// <summary>
    /// Gets the state that a change is based on, and the URL for <c>PostAsync</c>. A guessed endpoint must
    /// belong to the bootstrap servers' cluster.
    /// </summary>
    /// <exception cref="CliException">As for <see cref="GetAsync"/>.</exception>
    internal static async Task<(Uri Url, TResponse Answer)> GetForChangeAsync<TResponse>(
        Invocation run,
        string path,
        JsonTypeInfo<TResponse> typeInfo
    )
    {
        var expectedClusterId = run.Connection.Settings.IsAdminUrlGuessed
            ? (await run.ConnectAsync()).ClusterId ?? ""
            : await FindExpectedClusterIdAsync(run);
        return await GetFromAnyAsync(run, expectedClusterId, path, typeInfo, TimeSpan.Zero);
    }

    /// <summary>
    /// Sends a change to one broker. The request is not retried, because the broker may have applied the change even if
    /// the request failed.
    /// </summary>
    /// <exception cref="CliException">The broker does not respond, or rejects the change.</exception>
    internal static async Task<string> PostAsync<TBody>(
        Invocation run,
        Uri url,
        string path,
        TBody change,
        JsonTypeInfo<TBody> typeInfo,
        TimeSpan extraTimeout
    )
    {
        using var endpoint = await run.Connection.OpenAdminAsync(url);
        var (status, body) = await endpoint.SendAsync(
            AdminContract.ApiPrefix[1..] + path,
            JsonSerializer.Serialize(change, typeInfo),
            extraTimeout,
            run.Token
        );
        return status == HttpStatusCode.OK ? body : throw ErrorFromResponse(url, status, body);
    }

    /// <summary>Sends a change to one broker, and parses the response.</summary>
    internal static async Task<TResponse> PostAsync<TBody, TResponse>(
        Invocation run,
        Uri url,
        string path,
        TBody change,
        JsonTypeInfo<TBody> typeInfo,
        JsonTypeInfo<TResponse> responseType,
        TimeSpan extraTimeout
    ) => Read(url, HttpStatusCode.OK, await PostAsync(run, url, path, change, typeInfo, extraTimeout), responseType);

    /// <summary>Parses an admin API error response. Returns null if the body has another format.</summary>
    internal static (string Detail, string Code)? ParseProblem(string body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, ApiJson.Default.ProblemAnswer) is { } problem
                ? (problem.Detail, problem.Code)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static async Task<string?> FindExpectedClusterIdAsync(Invocation run) =>
        run.Connection.Settings.MustVerifyAdminUrl ? await GuessedEndpoint.GetExpectedClusterIdAsync(run) : null;

    private static async Task<(Uri Url, TResponse Answer)> GetFromAnyAsync<TResponse>(
        Invocation run,
        string? expectedClusterId,
        string path,
        JsonTypeInfo<TResponse> typeInfo,
        TimeSpan extraTimeout
    )
    {
        var settings = run.Connection.Settings;
        var urls = await AdvertisedUrls.OfAdminAsync(run, expectedClusterId);
        for (var i = 0; ; i++)
        {
            try
            {
                using var endpoint = await run.Connection.OpenAdminAsync(urls[i]);
                endpoint.WithholdsPassword = settings.IsAdminUrlDerived;
                if (
                    expectedClusterId is not null
                    && await GuessedEndpoint.FindMismatchAsync(run, endpoint, expectedClusterId) is { } mismatch
                )
                {
                    // Behind a tunnel or a port mapping, the advertised URL can lead elsewhere.
                    if (i < urls.Count - 1)
                        continue;
                    throw mismatch;
                }

                var (status, body) = await endpoint.GetAsync(
                    AdminContract.ApiPrefix[1..] + path,
                    extraTimeout,
                    run.Token
                );
                var response = Read(endpoint.Url, status, body, typeInfo);
                if (settings.IsAdminUrlGuessed && expectedClusterId is null)
                    run.Terminal.WriteLines(
                        $"Cannot get the cluster id from {settings.BootstrapServers}. Showing the response from {endpoint.Url}; if that endpoint belongs to another cluster, use --admin-url."
                    );
                return (urls[i], response);
            }
            catch (CliException e) when (e.ExitCode == ExitCode.CannotConnect && i < urls.Count - 1)
            {
                run.Terminal.WriteInfo($"{e.Message} Trying {urls[i + 1]}");
            }
        }
    }

    private static TResponse Read<TResponse>(
        Uri url,
        HttpStatusCode status,
        string body,
        JsonTypeInfo<TResponse> typeInfo
    )
    {
        if (status != HttpStatusCode.OK)
            throw ErrorFromResponse(url, status, body);
        try
        {
            return JsonSerializer.Deserialize(body, typeInfo) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new CliException(
                ExitCode.Failed,
                $"Cannot parse the response from {url}.",
                "The endpoint runs a newer release, or is not a RaftLog broker.",
                "Use the same release of this tool as the brokers, and check --admin-url."
            );
        }
    }

    private static CliException ErrorFromResponse(Uri url, HttpStatusCode status, string body)
    {
        if (
            ParseProblem(body) is not var (detail, code)
            || (status == HttpStatusCode.NotFound && code == ErrorCode.InvalidRequest.ProtocolName())
        )
        {
            return new CliException(
                ExitCode.Failed,
                $"{url} does not support this request.",
                $"It is not a RaftLog admin endpoint, or it runs an older release. (HTTP {(int)status})",
                "Check --admin-url."
            );
        }

        var (exitCode, advice) = status switch
        {
            HttpStatusCode.NotFound => (ExitCode.NotFound, "Check the name with 'topic list' or 'group list'."),
            HttpStatusCode.ServiceUnavailable => (
                ExitCode.CannotConnect,
                "Retry, or select another broker with --admin-url."
            ),
            HttpStatusCode.Conflict => (ExitCode.Conflict, "Resolve the conflict, then try again."),
            HttpStatusCode.BadRequest => (ExitCode.UsageError, "Check the command line."),
            _ => (ExitCode.Failed, "Check that broker's log."),
        };
        return new CliException(exitCode, $"The admin endpoint {url} returned an error.", $"{detail} ({code})", advice)
        {
            Code = code,
        };
    }
}
