using System.Globalization;
using RaftLog.Admin;
using RaftLog.Cli.Clusters;

namespace RaftLog.Cli.Debugging;

/// <summary><c>raftlog debug bundle</c></summary>
internal sealed class DebugBundle : Verb
{
    private readonly Option<string?> _file = Values.Text(
        "--file",
        "FILE",
        "The zip file to create. It must not exist. Default: raftlog-bundle-TIME.zip."
    );
    private readonly Option<Uri[]> _endpoints = Values.Repeatable(
        "--endpoint",
        "URL",
        "A broker's admin endpoint. Repeat for each broker. Default: --admin-url.",
        ParseUrl
    );

    public DebugBundle()
        : base(
            "bundle",
            "Write the cluster's state, configs, metrics and health into a zip file.\nThe bundle contains topic, group, user and host names, but no records or secrets.",
            "raftlog debug bundle",
            "raftlog debug bundle --file outage.zip"
        )
    {
        Add(_file);
        Add(_endpoints);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var now = DateTimeOffset.UtcNow;
        var path = run.CliEnvironment.FullPath(
            run.Get(_file) ?? string.Create(CultureInfo.InvariantCulture, $"raftlog-bundle-{now:yyyyMMdd-HHmmss}.zip")
        );
        if (Path.Exists(path))
            throw new CliException(
                ExitCode.Conflict,
                "No bundle was written.",
                $"{path} already exists.",
                "Choose a different --file."
            );
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            throw run.UsageError($"Directory {Path.GetDirectoryName(path)} does not exist.");
        var bundle = new Bundle(run.Token);
        var snapshot = await TakeSnapshotAsync(run, bundle);
        var row = new Row { { "file", path } };
        await run.ApplyAsync("DebugBundle", new PlannedChange($"write {path}", $"Wrote {path}.", row, async () =>
            {
                var cluster = snapshot is null
                    ? Task.CompletedTask
                    : BundleParts.AddClusterAsync(bundle, await run.ConnectAdminAsync(), snapshot);
                var urls = run.Has(_endpoints) ? run.Get(_endpoints).Distinct() : [await FindUrlAsync(run, snapshot)];
                await Task.WhenAll([cluster, .. urls.Select(url => AddAsync(run, bundle, url, snapshot))]);

                var missing = Cell.Table(
                    bundle.Missing.Select(static part => new Row { { "missing", part.Key }, { "why", part.Value } })
                );
                bundle.Add(
                    "manifest.json",
                    "BundleManifest",
                    new Row
                    {
                        { "taken", now },
                        { "version", ProductVersion.Version },
                        { "files", Cell.List(bundle.Files) },
                        { "gaps", missing },
                    }
                );
                row.Add("sizeBytes", Cell.Bytes(bundle.Save(path)));
                row.Add("gaps", missing);
            }));
    }

    /// <summary>
    /// Returns null if the Kafka listener is unreachable and --endpoint was given. The admin endpoint of a broker that
    /// cannot start still reports why.
    /// </summary>
    private async Task<ClusterStateSnapshot?> TakeSnapshotAsync(Invocation run, Bundle bundle)
    {
        try
        {
            return await ClusterStateSnapshot.TakeAsync(await run.ConnectAdminAsync(), run.Token);
        }
        catch (Exception e)
            when (run.Has(_endpoints)
                && Failures.Translate(e) is { ExitCode: ExitCode.CannotConnect or ExitCode.Failed } failure
            )
        {
            bundle.MarkMissing("cluster", $"{failure.Message} {failure.Reason}");
            return null;
        }
    }

    /// <summary>Returns the advertised URL if it leads to this cluster, or else the settings' URL.</summary>
    private static async Task<Uri> FindUrlAsync(Invocation run, ClusterStateSnapshot? snapshot)
    {
        var url = (await AdvertisedUrls.OfAdminAsync(run, snapshot?.Cluster.ClusterId))[0];
        try
        {
            if (url != run.Connection.Settings.AdminUrl)
                await GuessedEndpoint.RequireSameClusterAsync(run, url);
            return url;
        }
        catch (CliException)
        {
            return run.Connection.Settings.AdminUrl;
        }
    }

    private async Task AddAsync(Invocation run, Bundle bundle, Uri url, ClusterStateSnapshot? snapshot)
    {
        using var endpoint = await run.Connection.OpenAdminAsync(url);
        var isGuessed = run.Connection.Settings.IsAdminUrlGuessed && !run.Has(_endpoints);
        if (
            isGuessed
            && snapshot is not null
            && await FindMismatchAsync(run, endpoint, snapshot.Cluster.ClusterId) is { } mismatch
        )
            bundle.MarkMissing("admin endpoint", $"{mismatch.Message} {mismatch.Reason} {mismatch.Advice}");
        else
            await BundleParts.AddEndpointAsync(bundle, endpoint);
    }

    /// <summary>
    /// Checks whether the endpoint belongs to another cluster. If the check itself fails, the error is ignored, because
    /// a user rejected by the API may still read metrics and probes. Each page records its own failure.
    /// </summary>
    private static async Task<CliException?> FindMismatchAsync(
        Invocation run,
        AdminEndpoint endpoint,
        string expectedClusterId
    )
    {
        try
        {
            return await GuessedEndpoint.FindMismatchAsync(run, endpoint, expectedClusterId);
        }
        catch (CliException)
        {
            return null;
        }
    }

    private static Uri ParseUrl(string text) =>
        Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : throw new FormatException("a URL such as http://localhost:9644, without credentials");
}
