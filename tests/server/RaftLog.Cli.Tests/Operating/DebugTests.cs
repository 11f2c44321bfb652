using System.IO.Compression;
using System.Text.Json;

namespace RaftLog.Cli.Tests.Operating;

public class DebugTests(LiveCluster live)
{
    [Fact]
    public async Task Ping_and_api_versions_ask_every_broker()
    {
        var shell = live.Administrator();

        var pings = (await shell.DoAsync("debug ping -n 3 -o json")).Items;
        var apis = await shell.DoAsync("debug api-versions");

        Assert.Equal([3, 3, 3], pings.Select(static ping => ping.GetProperty("answers").GetInt32()));
        Assert.Contains("ApiVersions 18 0 4 1,2,3", apis.Rows);
    }

    [Fact]
    public async Task A_bundle_has_the_state_and_lists_missing_parts_but_has_no_records_or_secrets()
    {
        var scene = await CliScenario.SetAsync(live, hasGroup: false);
        var nobody = live.WithoutBroker().Variables["RAFTLOG_ADMIN_URL"];

        await scene.DoAsync($"debug bundle --file b.zip --endpoint {live.AdminUrl} --endpoint {nobody}");

        var path = Path.Combine(scene.Shell.Folder, "b.zip");
        using var zip = await ZipFile.OpenReadAsync(path, TestContext.Current.CancellationToken);
        var files = zip.Entries.ToDictionary(static entry => entry.Name, TextOf);
        Assert.Contains(scene.Orders, files["partitions.json"], StringComparison.Ordinal);
        Assert.Contains("raftlog_kafka_requests_total", files["metrics.txt"], StringComparison.Ordinal);
        Assert.Contains(files, static file =>
            file.Key.StartsWith("broker-", StringComparison.Ordinal)
            && file.Value.Contains("log.retention.ms", StringComparison.Ordinal)
        );
        Assert.Contains(
            nobody,
            JsonElement.Parse(files["manifest.json"]).GetProperty("items")[0].GetProperty("gaps").ToString(),
            StringComparison.Ordinal
        );
        Assert.All(files.Values, static text =>
            Assert.DoesNotMatch($"{LiveCluster.Password}|a-token-that|order [0-5]", text)
        );
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        (await scene.RunAsync("debug bundle --file b.zip")).Fails(ExitCode.Conflict, "exists");
    }

    [Fact]
    public async Task An_explicit_admin_endpoint_yields_a_bundle_while_the_Kafka_port_is_unresponsive()
    {
        var shell = live.Administrator();
        shell.Variables["RAFTLOG_BOOTSTRAP_SERVERS"] = live.WithoutBroker().Variables["RAFTLOG_BOOTSTRAP_SERVERS"];

        var outcome = await shell.DoAsync($"debug bundle --file b.zip --endpoint {live.AdminUrl}");

        using var zip = await ZipFile.OpenReadAsync(
            Path.Combine(shell.Folder, "b.zip"),
            TestContext.Current.CancellationToken
        );
        Assert.Contains(zip.Entries, static entry => entry.Name == "readyz.txt");
        Assert.Contains(outcome.Rows, static row => row.StartsWith("cluster Cannot reach", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_dry_run_writes_no_bundle()
    {
        var shell = live.Administrator();

        await shell.DoAsync("debug bundle --dry-run");

        Assert.Empty(Directory.GetFiles(shell.Folder, "*.zip"));
    }

    private static string TextOf(ZipArchiveEntry entry)
    {
        using var reader = new StreamReader(entry.Open());
        return reader.ReadToEnd();
    }
}
