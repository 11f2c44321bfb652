using System.Net;
using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Operations;

/// <summary>
/// Rotates every secret under load, one broker at a time, with the commands of
/// docs/operating/security/rotating-credentials.md.
/// </summary>
internal sealed class RotationSuite(IReadOnlyList<string> broker, string cli, string weed, Verdict verdict)
{
    private const string Page = "docs/operating/security/rotating-credentials.md";
    private const int Brokers = 3;
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);

    private static readonly (string Key, string Old, string New)[] Secrets =
    [
        ("cluster.secretFile", "the first cluster secret", "the second cluster secret"),
        ("security.administrator.passwordFile", "first-password", "second-password"),
        ("admin.tokenFile", "the-first-metrics-token", "the-second-metrics-token"),
        ("tiering.accessKeyFile", "first-access-key", "second-access-key"),
        ("tiering.secretKeyFile", "first-secret-key", "second-secret-key"),
    ];

    internal async Task RunAsync()
    {
        using var store = new StoreServer(weed);
        await store.StartAsync();
        await store.SetKeyAsync(Secrets[^2].Old, Secrets[^1].Old, isValid: true);
        await store.SetKeyAsync(Secrets[^2].New, Secrets[^1].New, isValid: true);
        using var cluster = new ChaosCluster(
            broker,
            Brokers,
            [
                .. StoreServer
                    .SettingsFor(store.Port)
                    .Where(static each => !each.Contains("Key=", StringComparison.Ordinal)),
                "tiering.uploadInterval=1s",
                "listeners.0.security=saslPlaintext",
                "security.administrator.name=admin",
                "cluster.secretOverlap=30s",
                "logging.level=info",
            ]
        );
        cluster.OwnSettings = index => Secrets.Select(secret => $"{secret.Key}={FileOf(index, secret.Key)}");
        foreach (
            var (index, secret) in Enumerable.Range(0, Brokers).SelectMany(static _ => Secrets, static (i, s) => (i, s))
        )
            await File.WriteAllTextAsync(FileOf(index, secret.Key), secret.Old);
        await cluster.StartAllAsync();

        var shell = new CliShell(
            cli,
            cluster,
            verdict,
            $"--sasl-user admin --sasl-password-file {FileOf(0, Secrets[1].Key)}"
        );
        await shell.CheckAsync(
            "a user and a topic are created",
            "echo password | raftlog user add app; raftlog topic create t -p 6 -r 3"
        );
        using var load = new ClusterLoad(
            cluster.Bootstrap,
            "t",
            partitions: 6,
            producers: 2,
            recordsPerSecond: 1000,
            login: new Dictionary<string, string>
            {
                ["security.protocol"] = "sasl_plaintext",
                ["sasl.mechanism"] = "SCRAM-SHA-512",
                ["sasl.username"] = "app",
                ["sasl.password"] = "password",
            }
        );
        await shell.CheckAsync("the backup works with the first key", "raftlog cluster backup");

        var procedure = OperationsPage.Read(await File.ReadAllTextAsync(Page))[0].Commands;
        for (var index = 0; index < Brokers; index++)
        {
            foreach (var (key, _, value) in Secrets)
                await shell.CheckAsync(
                    $"{key} of broker {index + 1} is replaced",
                    $"FILE={FileOf(index, key)} NEW=$FILE.next; echo '{value}' >$NEW\n{procedure}"
                );
            CheckLogged(index, "Secret reloaded: cluster.secretFile");
            verdict.Check(
                $"writes continue after broker {index + 1}",
                load.AcceptsWrites(StepMax),
                $"{load.Acknowledged} acknowledged"
            );
        }

        await store.SetKeyAsync(Secrets[^2].Old, Secrets[^1].Old, isValid: false);
        for (var index = 0; index < Brokers; index++)
        {
            CheckLogged(index, "Previous cluster secret expired");
            verdict.Check(
                $"broker {index + 1} accepts only the new token",
                await ScrapeAsync(index, Secrets[2].New) == HttpStatusCode.OK
                    && await ScrapeAsync(index, Secrets[2].Old) == HttpStatusCode.Unauthorized,
                "/metrics"
            );
        }

        await cluster.StopAsync(0);
        await cluster.StartAsync(0);
        await shell.CheckAsync(
            "the new secrets work, also after a restart",
            "raftlog cluster health --wait --timeout 60s; raftlog cluster backup"
        );
        var old = await new CliShell(cli, cluster, verdict, "--sasl-user admin").RunAsync(
            $"RAFTLOG_SASL_PASSWORD={Secrets[1].Old} raftlog topic list"
        );
        verdict.Check(
            "the old password is rejected",
            !old.Succeeded && old.Output.Contains("uthentication", StringComparison.Ordinal),
            old.Output.Split('\n')[0]
        );
        await load.FinishAsync(verdict);
        var logs = string.Concat(Enumerable.Range(0, Brokers).Select(index => File.ReadAllText(cluster.LogOf(index))));
        verdict.Check(
            "no log has a secret, or a rejected peer",
            !Secrets
                .SelectMany(static each => (string[])[each.Old, each.New])
                .Append("secrets of the two brokers differ")
                .Any(logs.Contains),
            $"{logs.Length} characters"
        );
        if (verdict.HasFailed)
            cluster.KeepWork();

        string FileOf(int index, string key) => Path.Combine(cluster.Work, $"{key}-{index}");

        void CheckLogged(int index, string line) =>
            verdict.Check(
                $"broker {index + 1} logs",
                Polling.Until(
                    () => File.ReadAllText(cluster.LogOf(index)).Contains(line, StringComparison.Ordinal),
                    StepMax
                ),
                line
            );

        async Task<HttpStatusCode> ScrapeAsync(int index, string token)
        {
            using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", token) } };
            using var response = await http.GetAsync(new Uri(cluster.AdminOf(index), "metrics"));
            return response.StatusCode;
        }
    }
}
