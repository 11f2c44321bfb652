using System.IO.Compression;

namespace RaftLog.Cli.Tests;

/// <summary>Without <c>--admin-url</c>, the usual port of the brokers' machine is asked, and any cluster may answer there.</summary>
public class GuessedEndpointTests(LiveCluster live)
{
    private const string Explain = "explain slow --for 100ms";

    [Fact]
    public async Task That_of_another_cluster_explains_nothing_and_is_in_no_bundle()
    {
        await using var other = await LiveCluster.StartAsync(1, isSteady: true);
        var shell = Guessing(live.Administrator(), other);

        // Brokers that are slow to say who they are count as silent, and then the endpoint is believed.
        var refusal = await shell.UntilAsync(Explain, static outcome => !outcome.Error.Contains("does not say", StringComparison.Ordinal));
        var bundle = await shell.DoAsync("debug bundle --file b.zip");

        refusal.Fails(ExitCode.WrongUse, $"{other.AdminUrl}/ is of another cluster", "--admin-url");
        Assert.Contains("is of another cluster", bundle.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("metrics.txt", FilesOf(shell));
        await shell.DoAsync($"{Explain} --admin-url {other.AdminUrl}");
    }

    [Fact]
    public async Task That_of_the_same_cluster_is_asked()
    {
        var shell = Guessing(live.Administrator(), live);

        await shell.DoAsync(Explain);
        await shell.DoAsync("debug bundle --file b.zip");

        Assert.Contains("metrics.txt", FilesOf(shell));
    }

    [Fact]
    public async Task It_explains_while_the_port_for_clients_does_not_answer()
    {
        var shell = Guessing(live.Administrator(), live);

        var outcome = await shell.DoAsync($"{Explain} -b {live.WithoutBroker().Variables["RAFTLOG_BOOTSTRAP_SERVERS"]} -o json");

        Assert.Equal("ProduceExplanation", outcome.Json.GetProperty("kind").GetString());
        Assert.Contains($"This is the answer of {live.AdminUrl}", outcome.Error, StringComparison.Ordinal);
    }

    private static Shell Guessing(Shell shell, LiveCluster atUsualPort)
    {
        shell.Variables.Remove("RAFTLOG_ADMIN_URL");
        shell.UsualAdminPort = new Uri(atUsualPort.AdminUrl).Port;
        return shell;
    }

    private static List<string> FilesOf(Shell shell)
    {
        using var zip = ZipFile.OpenRead(Path.Combine(shell.Folder, "b.zip"));
        return [.. zip.Entries.Select(static entry => entry.Name)];
    }
}
