using RaftLog.Admin;

namespace RaftLog.Cli;

/// <summary>Asks the brokers for the URLs of their HTTP endpoints. That needs DescribeConfigs on the cluster.</summary>
internal static class AdvertisedUrls
{
    /// <summary>Returns the config's value at the first broker that responds with one; null if none has it.</summary>
    internal static async Task<string?> FindAsync(AdminClient admin, string config, CancellationToken ct)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            // Ask all brokers at once, so that a broker that is down causes no delay.
            var brokers = (await admin.DescribeClusterAsync(ct)).Brokers.Where(static broker => !broker.IsFenced);
            await foreach (
                var configs in Task.WhenEach(
                    brokers.Select(broker => admin.DescribeBrokerConfigAsync(broker.Id, others.Token))
                )
            )
            {
                if ((await configs).TryGetValue(config, out var url))
                    return url.Value;
            }

            return null;
        }
        finally
        {
            await others.CancelAsync();
        }
    }

    /// <summary>
    /// Returns the admin URLs to try, in order: the configured one, or else an advertised one and then the default
    /// port of each bootstrap server.
    /// </summary>
    /// <param name="run">Provides the connection.</param>
    /// <param name="clusterId">Null if the brokers do not respond.</param>
    internal static async Task<IReadOnlyList<Uri>> OfAdminAsync(Invocation run, string? clusterId)
    {
        var known = run.Connection.Settings.AdminUrls;
        if (!run.Connection.Settings.IsAdminUrlDerived || clusterId is null)
            return known;
        var admin = await run.ConnectAdminAsync();
        var text = await BestEffortQuery.RunAsync(run, "the admin URL", async ct =>
            await FindAsync(admin, AdminContract.AdminUrlConfig, ct) ?? ""
        );

        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? Order(url, known)
            : known;
    }

    /// <summary>Orders an advertised URL and those that are derived from the bootstrap servers.</summary>
    internal static IReadOnlyList<Uri> Order(Uri url, IReadOnlyList<Uri> known)
    {
        // A remote broker's loopback is not this machine's.
        if (known.FirstOrDefault(static each => each.IsLoopback) is not { } local)
            return url.IsLoopback ? known : [.. known.Prepend(url).Distinct()];

        // Without TLS, an endpoint may accept only loopback connections (admin.anonymousLoopback).
        var first = url is { Scheme: "http", IsLoopback: false } ? new UriBuilder(url) { Host = local.Host }.Uri : url;
        return [.. known.Prepend(url).Prepend(first).Distinct()];
    }
}
